/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* corosync shows neither its key nor the time of its last reload, except in its log. */

#include <stdint.h>

typedef enum CorosyncLoad {
        /* The journal does not reach back that far, or corosync does not log enough to it. */
        LOAD_UNKNOWN = 0,
        LOAD_MISSING, /* there was no reload, or corosync has refused its files */
        LOAD_PARTIAL, /* corosync.conf changes a setting that needs a restart */
        LOAD_COMPLETE,
} CorosyncLoad;

/* What the corosync that runs since started_usec has loaded after changed_usec. Both are CLOCK_REALTIME. */
CorosyncLoad corosync_log_find_load(uint64_t started_usec, uint64_t changed_usec);
