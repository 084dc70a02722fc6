/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* One run of "connect": its plan, and the way to its hosts. */

#include "conf/conf-list.h"
#include "setup/connect-copy.h"
#include "setup/connect-model.h"

typedef struct Connect {
        Site site;
        ConnectPlan plan; /* has the same hosts, in the same order */
        CopyPlan copies[NODES_MAX]; /* likewise */
        bool gives_files[NODES_MAX]; /* for these copies */
        /* Of a host that leaves: the paths of those keys that the cluster has, too. */
        ConfList delete_keys[NODES_MAX];
        uint64_t timeout_usec;
} Connect;
