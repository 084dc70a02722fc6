/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Validates the files that other programs read: channels.conf, and manager.conf, delegate.conf and amqp.conf.
 *
 * The executor's user must not read the last three, which have passwords. Root has each backend check its file before
 * every start and reload, saves the valid ones, and leaves only the first error message for the executor. */

#include "conf.h"
#include "corosync-conf.h"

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

/* Checks channels.conf with the executor's permissions. */
void other_files_check_channels(const char *directory, OtherFiles *o);

/* For root: checks the files in CONFDIR, updates the last valid copies, and records the result. */
int other_files_prepare(bool starting);
