/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "health/findings.h"
#include "health/health.h"
#include "health/requesters.h"
#include "verbs/metrics.h"

Test(health, a_bus_that_never_answers_is_a_problem) {
        struct sockaddr_un sa = { .sun_family = AF_UNIX };
        _cleanup_close_ int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        char directory[] = "/tmp/test-health-XXXXXX", address[128];
        _cleanup_(health_done) Health h = {};

        cr_assert_not_null(mkdtemp(directory));
        (void) snprintf(sa.sun_path, sizeof(sa.sun_path), "%s/bus", directory);
        (void) snprintf(address, sizeof(address), "unix:path=%s", sa.sun_path);
        cr_assert_eq(bind(fd, (const void *) &sa, sizeof(sa)), 0);
        cr_assert_eq(listen(fd, 1), 0);
        cr_assert_eq(setenv("DBUS_SYSTEM_BUS_ADDRESS", address, true), 0);

        uint64_t began = now_monotonic();
        cr_assert_eq(health_load(100 * USEC_PER_MSEC, &h), 0);
        cr_expect_lt(now_monotonic() - began, 20 * USEC_PER_SEC, "sd-bus alone waits for 25 s or more");
        cr_expect_not(h.ready);
        cr_assert_eq(h.problems.n, 1);
        cr_expect_str_eq(h.problems.list[0]->id, "executor-not-running");
        cr_expect(starts_with(h.summary, "Not ready: "), "%s", h.summary);
        cr_expect_eq(unlink(sa.sun_path), 0);
        cr_expect_eq(rmdir(directory), 0);
}

Test(health, only_a_member_of_a_group_that_cannot_be_fenced_now_is_a_failure) {
        static const struct {
                const char *group, *cause;
                HealthAnswer now, if_crashed;
                const char *id; /* NULL: no problem */
                Severity severity;
        } rows[] = {
                { "web", "", HEALTH_YES, HEALTH_YES },
                { "web", "host-failure", HEALTH_YES, HEALTH_YES },
                { "web", "shared-storage", HEALTH_YES, HEALTH_UNKNOWN },
                { "web", "shared-storage", HEALTH_YES, HEALTH_NO, "shared-storage", SEVERITY_WARN },
                { "web", "shared-storage", HEALTH_NO, HEALTH_NO, "shared-storage", SEVERITY_FAIL },
                { "", "shared-storage", HEALTH_NO, HEALTH_NO, "shared-storage", SEVERITY_WARN },
                { "web", "transient", HEALTH_YES, HEALTH_NO, "member-transient", SEVERITY_WARN },
                { "web", "may-have-migrated", HEALTH_NO, HEALTH_NO, "shared-storage", SEVERITY_FAIL },
                { "web", "absent", HEALTH_NO, HEALTH_NO, "member-absent", SEVERITY_FAIL },
                { "web", "unreachable", HEALTH_UNKNOWN, HEALTH_UNKNOWN, "member-unreachable",
                        SEVERITY_FAIL },
                { "web", "read-only", HEALTH_NO, HEALTH_NO, "member-state-unknown", SEVERITY_FAIL },
                { "web", "of a later release", HEALTH_NO, HEALTH_NO, "member-state-unknown", SEVERITY_FAIL },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                HealthMember m = { .group = rows[i].group,
                        .name = "web1",
                        .state = rows[i].now == HEALTH_YES ? "on" : "unknown",
                        .fenceable = rows[i].now,
                        .fenceable_if_crashed = rows[i].if_crashed,
                        .cause = rows[i].cause,
                        .detail = "",
                        .reason = (char[]){ "why" } };
                Health h = { .members = &m, .n_members = 1 };

                health_add_member_problems(&h);
                cr_assert_eq(h.problems.n, rows[i].id ? 1 : 0, "row %zu", i);
                if (rows[i].id) {
                        const Problem *p = h.problems.list[0];

                        cr_expect_str_eq(p->id, rows[i].id, "row %zu", i);
                        cr_expect_eq(p->severity, rows[i].severity, "row %zu", i);
                        cr_expect_eq(problem_limit(p),
                                p->severity == SEVERITY_WARN ? LIMIT_STOPPED_GUEST : LIMIT_NONE, "row %zu",
                                i);
                        cr_expect(p->cause && p->cure && strstr(p->summary, "web1"), "row %zu", i);
                }
                problems_done(&h.problems);
        }
}

Test(metrics, names_stay_text_and_no_series_is_repeated) {
        HealthMember members[] = {
                { .group = "web", .name = "a\"} 1\n\\\033", .state = "unknown" },
                { .group = "web", .name = "twin", .state = "on", .fenceable = HEALTH_NO },
                { .group = "web", .name = "twin", .state = "on", .fenceable = HEALTH_YES },
        };
        const MemberHistory history[ELEMENTSOF(members)] = { [1].fenced_usec = 5 * USEC_PER_SEC };
        Health h = { .members = members, .n_members = ELEMENTSOF(members) };
        _cleanup_free_ char *text = NULL;
        size_t size;

        (void) problem_add(&h.problems, "member-absent", "a");
        (void) problem_add(&h.problems, "member-absent", "b");
        FILE *f = open_memstream(&text, &size);
        metrics_write(f, &h, history, 7 * USEC_PER_SEC);
        cr_assert_eq(fclose(f), 0);
        problems_done(&h.problems);

        static const char *const lines[] = {
                "\nfence_virt_ready 0\n",
                "\nfence_virt_fully_ready 0\n",
                "\nfence_virt_check_timestamp_seconds 7\n",
                "gauge\nfence_virt_problems{id=\"member-absent\",severity=\"fail\"} 2\n# HELP",
                "\nfence_virt_member_fenceable{group=\"web\",domain=\"a\\\"} 1?\\\\?\"} 0\n",
                "\nfence_virt_member_fenceable{group=\"web\",domain=\"twin\"} 0\n# HELP",
                "gauge\nfence_virt_member_running{group=\"web\",domain=\"twin\"} 1\n# HELP",
                "\nfence_virt_member_last_fenced_timestamp_seconds{group=\"web\",domain=\"twin\"} 5\n",
                "\n# EOF\n",
        };
        for (size_t i = 0; i < ELEMENTSOF(lines); i++)
                cr_expect(strstr(text, lines[i]), "no %s in %s", lines[i], text);
}
