/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/stop-rule.h"

#include <criterion/criterion.h>

Test(stop_rule, a_recent_stop_counts_only_where_corosync_is_known_not_to_run) {
        static const struct {
                StopFacts facts;
                bool is_off;
        } rows[] = {
                { {} },
                { { .corosync = PRESENCE_NO } },
                { { .is_only_host = true, .corosync = PRESENCE_YES }, true },
                { { .has_local_disks = true, .corosync = PRESENCE_YES }, true },
                { { .has_ended_here = true, .corosync = PRESENCE_NO }, true },
                { { .has_ended_here = true, .corosync = PRESENCE_YES } },
                { { .has_ended_here = true, .corosync = PRESENCE_UNKNOWN } },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++)
                cr_expect_eq(stop_counts_as_off(&rows[i].facts), rows[i].is_off, "row %zu", i);
}

Test(stop_rule, only_the_only_host_or_the_hook_excuses_a_doubtful_log) {
        static const struct {
                LogEnd end;
                bool is_only_host, hook_is_active;
                Departure departure;
        } rows[] = {
                { LOG_END_HERE, false, false, DEPARTURE_NONE },
                { LOG_END_DEPARTED, true, true, DEPARTURE_CERTAIN },
                { LOG_END_MIGRATION, false, true, DEPARTURE_UNWATCHED },
                { LOG_END_ARRIVAL, false, false, DEPARTURE_UNWATCHED },
                { LOG_END_MIGRATION, true, false, DEPARTURE_NONE },
                { LOG_END_UNKNOWN, false, false, DEPARTURE_LOG_UNKNOWN },
                { LOG_END_UNKNOWN, false, true, DEPARTURE_NONE },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++)
                cr_expect_eq(stop_find_departure(rows[i].end, rows[i].is_only_host, rows[i].hook_is_active),
                        rows[i].departure, "row %zu", i);
}
