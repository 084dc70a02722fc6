/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/stop-rule.h"

Departure stop_find_departure(LogEnd end, bool is_only_host, bool hook_is_active) {
        if (end == LOG_END_HERE)
                return DEPARTURE_NONE;
        if (end == LOG_END_DEPARTED)
                return DEPARTURE_CERTAIN;
        if (is_only_host)
                return DEPARTURE_NONE;
        if (end != LOG_END_UNKNOWN)
                return DEPARTURE_UNWATCHED;
        return hook_is_active ? DEPARTURE_NONE : DEPARTURE_LOG_UNKNOWN;
}

bool stop_leaves_migration_open(const LogInstance *instance, uint64_t aborted_usec) {
        return instance->migration_usec > 0 && log_end(instance, aborted_usec) != LOG_END_HERE;
}

bool stop_counts_as_off(const StopFacts *facts) {
        if (facts->is_only_host || facts->has_local_disks)
                return true;
        /* If corosync is running, a host cluster probably migrates and starts the guests. */
        return facts->has_ended_here && facts->corosync == PRESENCE_NO;
}
