/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Whether a domain that has stopped on this host counts as off, although no other host is asked. The worker decides a request with these
 * rules, and the executor and the status predict with them the fence after a crash. No I/O. */

#include "qemu/quiet.h"

typedef enum Departure {
        DEPARTURE_LOG_UNKNOWN = 0, /* neither the log nor the hook can tell */
        DEPARTURE_UNWATCHED, /* a migration may have taken the guest away */
        DEPARTURE_CERTAIN,
        DEPARTURE_NONE,
} Departure;

/* For an instance whose end the hook has not recorded. hook_is_active: it is now. */
[[nodiscard]] Departure stop_find_departure(LogEnd end, bool is_only_host, bool hook_is_active);

/* True if the hook takes the end of this instance for a departure. aborted_usec: as for log_end(). */
[[nodiscard]] bool stop_leaves_migration_open(const LogInstance *instance, uint64_t aborted_usec);

/* A fact that is left zero never makes a domain count as off. */
typedef struct StopFacts {
        bool is_only_host;
        bool has_local_disks;
        bool has_ended_here; /* within EndedHereSec=, as the hook has recorded */
        Presence corosync;
} StopFacts;

/* For a domain that has not departed. */
[[nodiscard]] bool stop_counts_as_off(const StopFacts *facts);
