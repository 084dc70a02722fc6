/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The files of /etc/fence-virt, as a whole: all are valid, or none counts. */

#include "identity/keyring.h"
#include "peers/cluster.h"
#include "policy/policy.h"
#include "policy/settings.h"

typedef struct Configuration {
        Settings *settings;
        Policy *policy;
        Keyring *keyring;
        Cluster *cluster; /* NULL unless Backend=cluster or amqp */
} Configuration;

/* Reads fence-virt.conf, fence-virt.conf.d, groups.d and keys in this directory. credentials: a
 * directory with more keys, or NULL. -EBADMSG: *ret_error says what is wrong and what to do. Warns of
 * groups that name a key that does not exist. -ENOPKG, also with *ret_error: the backend was not built.
 * The accepted configuration must not be used then, because it may select another backend. */
int configuration_load(
        const char *directory, const char *credentials, Configuration *ret, ConfError *ret_error);

/* The same for the files that administrators write. They include the key of fence_virtd. */
int configuration_load_current(Configuration *ret, ConfError *ret_error);

/* Settings and groups as accept-configuration copied them when all files were valid last, and the keys of
 * today. -ENOENT if there is no copy. */
int configuration_load_accepted(Configuration *ret, ConfError *ret_error);

void configuration_done(Configuration *c);
