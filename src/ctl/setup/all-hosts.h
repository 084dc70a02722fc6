/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* --all-hosts: runs a command of fence-virtctl on this host and on each peer, after a dry run has succeeded on all of them. */

#include "setup/transaction.h"

#define OPTION_ALL_HOSTS(pointer) \
        { "all-hosts", NULL, "do the same on each connected host, over ssh", .flag = (pointer) }

/* options: only json and dry_run are read. argv begins with the verb. key: NULL, or the file that the command creates on this
 * host, and that the peers then get on stdin. Returns the exit status. */
int all_hosts_run(const Transaction *options, int argc, char *argv[], const char *key);
