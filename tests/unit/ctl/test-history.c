/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/rules/group-test.h"
#include "journal/history.h"

#include <criterion/criterion.h>

enum { NOON = 1772366400, HOUR = 3600, DAY = 24 * HOUR }; /* 2026-03-01 12:00 UTC */

Test(history, times_are_dates_or_ages) {
        static const struct {
                const char *text;
                time_t time; /* -1: invalid */
        } rows[] = {
                { "2026-03-01 13:00", NOON },
                { "2026-03-01 13:00:05", NOON + 5 },
                { "2026-03-01T13:00:05", NOON + 5 },
                { "2026-03-01", NOON - 13 * HOUR },
                { "today", NOON - 13 * HOUR },
                { "yesterday", NOON - 13 * HOUR - DAY },
                { "@17", 17 },
                { "90s", NOON - 90 },
                { "-30min", NOON - 1800 },
                { "3 days ago", NOON - 3 * DAY },
                { "99999999999w", 0 },
                { "", -1 },
                { "17", -1 },
                { "@", -1 },
                { "@-1", -1 },
                { "@1x", -1 },
                { "2026-02-30", -1 },
                { "2h later", -1 },
                { "999999999999999999999s", -1 },
                { "h", -1 },
        };

        cr_assert_eq(setenv("TZ", "CET-1", 1), 0);
        tzset();
        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                time_t t = -1;

                cr_expect_eq(history_parse_time(rows[i].text, NOON, &t), rows[i].time < 0 ? -EINVAL : 0,
                        "%s", rows[i].text);
                cr_expect_eq(t, rows[i].time, "%s", rows[i].text);
        }
}

Test(history, a_proof_is_stored_only_under_a_uuid) {
        cr_expect_eq(history_add_proof("", "web1"), -EINVAL);
        cr_expect_eq(history_add_proof("../../../../../../../../../../../x/y", "web1"), -EINVAL);
}

#define OF_WEB2 .target = "web2", .target_uuid = "u2"

Test(history, only_a_new_fence_of_the_target_by_another_guest_is_proof) {
        static const HealthMember members[] = { { .name = "web1", .uuid = "u1" },
                { .name = "web2", .uuid = "u2" }, { .name = "web3", .uuid = "u3" } };
        static const struct {
                HistoryRecord record;
                TestVerdict verdict;
        } rows[] = {
                { { .action = "reboot", .source_uuid = "u1", OF_WEB2, .result = "rebooted" }, TEST_FENCED },
                { { .action = "off", OF_WEB2, .result = "off-proven" }, TEST_FENCED },
                { { .action = "reboot", OF_WEB2, .result = "off-start-failed" }, TEST_FENCED },
                { { .action = "off", OF_WEB2, .result = "off-proven", .duration_usec = 11 },
                        TEST_UNRELATED },
                { { .action = "off", .source_uuid = "u2", OF_WEB2, .result = "off-proven" }, TEST_NO_PROOF },
                { { .action = "off", OF_WEB2, .result = "already-off" }, TEST_NO_PROOF },
                { { .action = "off", OF_WEB2, .result = "already-fenced" }, TEST_PENDING },
                { { .action = "off", OF_WEB2, .result = "unfinished" }, TEST_PENDING },
                { { .action = "off", OF_WEB2, .result = "unreachable" }, TEST_FAILED },
                { { .action = "off", .target = "U2", .decision = "deny", .result = "denied" }, TEST_FAILED },
                { { .action = "status", OF_WEB2, .result = "status-off" }, TEST_UNRELATED },
                { { .action = "on", OF_WEB2, .result = "on" }, TEST_UNRELATED },
                { { .action = "off", .target = "web3", .target_uuid = "u3", .result = "off-proven" },
                        TEST_WRONG_TARGET },
                { { .action = "off", .source_uuid = "u1", .target = "node2", .decision = "deny" },
                        TEST_WRONG_TARGET },
                { { .action = "off", .target = "node2", .decision = "deny" }, TEST_SUSPECT },
                { { .action = "off", .source_uuid = "u8", .target = "node2", .decision = "deny" },
                        TEST_UNRELATED },
                { { .action = "off",
                          .target = "web2",
                          .target_uuid = "u9",
                          .decision = "allow",
                          .result = "off-proven" },
                        TEST_UNRELATED },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                HistoryRecord r = rows[i].record;

                r.usec = 110;
                cr_expect_eq(record_verdict(&r, &members[1], members, ELEMENTSOF(members), 100),
                        rows[i].verdict, "row %zu", i);
        }
}
