/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "health/health.h"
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

Test(metrics, names_stay_text_and_no_series_is_repeated) {
        HealthMember members[] = {
                { .group = "web", .name = "a\"} 1\n\\\033", .verdict.state = MEMBER_UNKNOWN },
                { .group = "web", .name = "twin", .verdict = { MEMBER_ON, HEALTH_NO } },
                { .group = "web", .name = "twin", .verdict = { MEMBER_ON, HEALTH_YES } },
        };
        MemberHistory history[ELEMENTSOF(members)] = { [1].fenced_usec = 5 * USEC_PER_SEC };
        MemberFacts facts[] = { { "web", "a", "" }, { "web", "twin", "1" }, { "web", "twin", "2" } };
        FenceAttempt attempts[] = { { 6 * USEC_PER_SEC, 3 * USEC_PER_SEC, .has_failed = true,
                                            .requester = "a", .requester_uuid = "2", .target = "1" },
                { 5 * USEC_PER_SEC, .requester = "b", .target = "twin" },
                { 4 * USEC_PER_SEC, .has_failed = true, .requester = "c", .target = "twin" } };
        Health h = { .facts = &(HostFacts){ .members = facts, .n_members = ELEMENTSOF(facts) },
                .members = members,
                .n_members = ELEMENTSOF(members) };
        _cleanup_free_ char *text = NULL;
        size_t size;

        (void) problem_add(&h.problems, PROBLEM_MEMBER_ABSENT, "a");
        (void) problem_add(&h.problems, PROBLEM_MEMBER_ABSENT, "b");
        FILE *f = open_memstream(&text, &size);
        metrics_write(
                f, &h, &(MetricHistory){ history, NULL, attempts, ELEMENTSOF(attempts) }, 7 * USEC_PER_SEC);
        cr_assert_eq(fclose(f), 0);
        problems_done(&h.problems);

        static const char *const lines[] = {
                "\nfence_virt_ready 0\n",
                "\nfence_virt_fully_ready 0\n",
                "gauge\nfence_virt_fence_failed_timestamp_seconds{domain=\"twin\",requester=\"a\"} 6\n# HELP",
                "gauge\nfence_virt_fence_succeeded_timestamp_seconds{domain=\"twin\",requester=\"b\"} 5\n# HELP",
                "gauge\nfence_virt_fence_failed_request_timestamp_seconds{domain=\"twin\",requester=\"a\",requester_domain=\"twin\"} 3\n# HELP",
                "gauge\nfence_virt_fence_failures{domain=\"twin\",requester=\"a\"} 1\n# HELP",
                "\nfence_virt_member_stayed_off{group=\"web\",domain=\"twin\"} 0\n",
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
