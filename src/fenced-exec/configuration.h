/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Loads the files in /etc/fence-virt as a unit: if any file is invalid, none takes effect. */

#include "conf/conf.h"
#include "conf/corosync-conf.h"
#include "identity/keyring.h"
#include "peers/link/cluster-config.h"
#include "policy/policy.h"
#include "policy/settings.h"

/* Validates the files that other programs read: channels.conf, and manager.conf, delegate.conf, amqp.conf and power.conf.
 *
 * The executor's user must not read the last four, which have passwords. Root has each backend check its file before
 * every start and reload, saves the valid ones, and leaves only the first error message for the executor. */

/* Start with {}. */
typedef struct OtherFiles {
        ConfError objection; /* the first error; its message is "" if there is none */
        bool has_copy; /* a last valid copy of that file exists */
        char amqp_name[NODE_NAME_SIZE + 1]; /* this host's name according to a valid amqp.conf, or "" */
} OtherFiles;

/* Runs the backends' checks on the files with passwords. Needs access to them. */
void other_files_check_secret(const char *directory, OtherFiles *o);

/* The result of the last other_files_prepare() instead, unless the invalid file has changed since. */
void other_files_recall_secret(OtherFiles *o);

/* For root: checks the files in CONFDIR, updates the last valid copies, and records the result. */
int other_files_prepare(bool starting);

/* --- the executor's files --- */

typedef struct Configuration {
        Settings *settings;
        Policy *policy;
        Keyring *keyring;
        Cluster *cluster; /* NULL unless Backend=cluster or amqp */
} Configuration;

/* Reads fence-virt.conf, fence-virt.conf.d, groups.d and keys in this directory. credentials: a directory with more
 * keys, or NULL. Warns about groups that name a missing key. Sets *ret_error with -EBADMSG (invalid file) and -ENOPKG
 * (backend not built). After -ENOPKG, do not fall back to the last known good configuration: it may select a different
 * backend. */
int configuration_load(
        const char *directory, const char *credentials, Configuration *ret, ConfError *ret_error);

/* The same for the files in CONFDIR and the key of fence_virtd. */
int configuration_load_current(Configuration *ret, ConfError *ret_error);

/* Completes *o, which has the result for the files with passwords, with channels.conf and the settings. True if there is
 * an objection (see CONF_OBJECTION), which o->objection then describes. */
bool configuration_has_objection(const Settings *s, const char *directory, OtherFiles *o);

/* configuration_load_current() for a reload, where an objection is an error too. */
int configuration_reload(Configuration *ret, ConfError *ret_error);

/* The last known good settings and groups, as saved by accept-configuration, with the current keys. -ENOENT if there is
 * no copy. */
int configuration_load_last_good(Configuration *ret, ConfError *ret_error);

void configuration_done(Configuration *c);

/* For a check outside of the service, whose keyring lacks fence_virtd's key. Only root can read that key. NULL if there is none, or if it is
 * a credential. */
AuthKey *legacy_key_read(void);
void legacy_key_warn_of_duplicates(const AuthKey *legacy, const Configuration *c);

/* For root, before a start or reload: copies the part of that key that counts to the source of the executor's credential. systemd fails a service
 * whose credentials exceed 1 MiB. */
int legacy_key_copy(void);
