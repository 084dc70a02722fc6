/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* One run of "connect": its plan, and the way to its hosts. */

#include "setup/connect-copy.h"
#include "setup/connect-model.h"

typedef struct Connect {
        Site site;
        ConnectPlan plan; /* has the same hosts, in the same order */
        CopyPlan copies[NODES_MAX]; /* likewise */
        bool gives_files[NODES_MAX]; /* for these copies */
        char *delete_keys
                [NODES_MAX]; /* for a host that leaves: commands for those of its keys that the cluster has, too; or NULL */
        uint64_t timeout_usec;
} Connect;
