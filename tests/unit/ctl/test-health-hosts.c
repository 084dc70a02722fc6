/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "doctor/doctor.h"
#include "health/findings.h"
#include "health/host-loss.h"
#include "health/host-views.h"
#include "verbs/metrics.h"

#define HOST(n, its_state, outcome, ...)                                                         \
        {                                                                                        \
                .name = "kvm" #n, .state = (its_state), .local = (n) == 1, .if_lost = (outcome), \
                .switching = "", .switch_error = "", __VA_ARGS__                                 \
        }
#define SAFE(n, outcome) HOST(n, "up", outcome, .why = "")
#define BARE(n, state)   HOST(n, state, "needs-person", .why = "no device", .needs_device = true)
#define STUCK(n, cause)  HOST(n, "up", "needs-person", .why = (cause))
#define WITH(n, state, outcome, device) \
        HOST(n, state, outcome, .why = "", .devices = { { "fence_x", (device), "broken" } }, .n_devices = 1)

/* "SEVERITY ID SUBJECT;" for each. */
static char *describe(const Problems *all) {
        char *text = text_format("%s", "");

        for (size_t i = 0; i < all->n; i++) {
                const Problem *p = all->list[i];
                const char *severity = (const char *const[]){
                        [SEVERITY_FAIL] = "fail", [SEVERITY_WARN] = "warn", [SEVERITY_OK] = "ok"
                }[p->severity];

                cr_expect(p->severity == SEVERITY_OK || (p->cause && p->cure), "%s", p->id);
                cr_expect_eq(p->n_commands, 0);
                free(TAKE(text, text_format("%s%s %s %s;", text, severity, p->id, p->subject)));
        }
        return text;
}

Test(health_hosts, each_cause_gives_one_warning_and_never_a_failure) {
        static const struct {
                HealthHost hosts[3];
                const char *expected;
        } rows[] = {
                { { SAFE(1, "") }, "" },
                { { SAFE(1, ""), SAFE(2, "") }, "" }, /* an older executor */
                { { SAFE(1, "pacemaker"), SAFE(2, "power-off"), SAFE(3, "read-power") }, "" },
                { { SAFE(1, "pacemaker"), SAFE(2, "of a later release") }, "" },
                { { BARE(1, "up"), BARE(2, "up"), BARE(3, "up") }, "warn loss-needs-person ;" },
                { { BARE(1, "up"), WITH(2, "up", "power-off", "working") }, "warn loss-needs-person kvm1;" },
                { { STUCK(1, "a"), BARE(2, "up"), STUCK(3, "a") },
                        "warn loss-needs-person ;warn loss-needs-person kvm2;" },
                { { STUCK(1, "a"), STUCK(2, "b") },
                        "warn loss-needs-person kvm1;warn loss-needs-person kvm2;" },
                { { BARE(1, "up"), BARE(2, "down") }, "" },
                { { BARE(1, "up"), BARE(2, "maintenance") }, "" },
                { { BARE(1, "up"), BARE(2, "unresponsive") }, "" },
                { { STUCK(1, "no majority"), STUCK(2, "no majority"), BARE(3, "down") }, "" },
                { { SAFE(1, "power-off"), BARE(2, "up"), BARE(3, "down") }, "warn loss-needs-person kvm2;" },
                { { SAFE(1, "power-off"), WITH(2, "up", "needs-person", "unchecked") },
                        "warn loss-needs-person kvm2;" },
                { { SAFE(1, "power-off"), WITH(2, "up", "needs-person", "failing") },
                        "warn power-device-failing kvm2;" },
                { { SAFE(1, "power-off"), WITH(2, "up", "pacemaker", "failing") },
                        "warn power-device-failing kvm2;" },
                { { BARE(1, "up"), WITH(2, "unresponsive", "needs-person", "failing") },
                        "warn power-device-failing kvm2;" },
                { { BARE(1, "up"), WITH(2, "maintenance", "needs-person", "failing") }, "" },
                { { SAFE(1, "power-off"), WITH(2, "up", "needs-person", "disabled") },
                        "warn power-device-disabled kvm2;" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                HealthHost hosts[ELEMENTSOF(rows->hosts)];
                Health h = { .hosts = memcpy(hosts, rows[i].hosts, sizeof(hosts)) };

                while (h.n_hosts < ELEMENTSOF(hosts) && hosts[h.n_hosts].name)
                        h.n_hosts++;
                health_add_host_problems(&h);
                _cleanup_free_ char *found = describe(&h.problems);
                cr_expect_str_eq(found, rows[i].expected, "row %zu: %s", i, found);
                problems_done(&h.problems);
        }
}

Test(health_hosts, the_warning_names_its_hosts_and_quotes_the_one_in_its_remedy) {
        HealthHost hosts[] = { BARE(1, "up"), BARE(2, "up") };
        Health h = { .hosts = hosts, .n_hosts = ELEMENTSOF(hosts) };

        health_add_host_problems(&h);
        hosts[0].if_lost = "read-power";
        hosts[1].name = "a;b";
        health_add_host_problems(&h);
        cr_assert_eq(h.problems.n, 2);
        cr_expect(starts_with(h.problems.list[0]->summary, "the loss of kvm1 or kvm2 needs a person"));
        cr_expect(strstr(h.problems.list[1]->cure, "fence-virtctl host 'a;b' power "));
        problems_done(&h.problems);
}

Test(health_hosts, an_untested_device_and_a_failing_command_are_warnings) {
        HealthHost hosts[] = { SAFE(1, "power-off"), WITH(2, "up", "power-off", "working"),
                WITH(3, "down", "read-power", "working") };
        Health h = { .hosts = hosts, .n_hosts = ELEMENTSOF(hosts) };

        for (size_t i = 1; i < 3; i++)
                hosts[i].devices[0] = (HealthDevice){ "fence_x", "working", "", true, HEALTH_NO };
        hosts[2].switching = "on";
        hosts[2].switch_error = "No BMC answers";
        health_add_host_problems(&h);
        _cleanup_free_ char *found = describe(&h.problems);
        cr_expect_str_eq(found, "warn power-device-untested kvm2;warn power-switch-failing kvm3;");
        problems_done(&h.problems);
}

Test(health_hosts, a_group_whose_requesters_would_all_be_lost_with_one_host_is_a_warning) {
        HealthHost hosts[] = { SAFE(1, "read-power"), SAFE(2, "power-off") };
        HealthGroup groups[] = { { "apart" }, { "keyed", .has_network_sources = true }, { "read" },
                { "together" } };
        HealthMember members[] = { { "apart", .host = "kvm1", .state = "on" },
                { "apart", .host = "kvm2", .state = "on" }, { "keyed", .host = "kvm2", .state = "on" },
                { "keyed", .host = "kvm2", .state = "on" }, { "read", .host = "kvm1", .state = "on" },
                { "read", .host = "kvm1", .state = "on" }, { "together", .host = "kvm2", .state = "on" },
                { "together", .host = "kvm1", .state = "off" },
                { "together", .host = "kvm2", .state = "on" } };
        Health h = { .hosts = hosts,
                .n_hosts = ELEMENTSOF(hosts),
                .members = members,
                .n_members = ELEMENTSOF(members),
                .storage = &(HealthStorage){ .groups = groups, .n_groups = ELEMENTSOF(groups) } };

        health_add_host_problems(&h);
        _cleanup_free_ char *found = describe(&h.problems);
        cr_expect_str_eq(found, "warn group-on-one-host together;");
        problems_done(&h.problems);
}

Test(health_hosts, a_host_with_a_warning_of_its_own_gets_no_second_one) {
        HealthHost hosts[] = { SAFE(1, "pacemaker"), STUCK(2, "it has no start gate") };
        Health h = { .hosts = hosts, .n_hosts = ELEMENTSOF(hosts) };

        health_add_finding(&h, &(Finding){ "peer-warning", "kvm2", "kvm2 has no start gate", "" });
        health_add_host_problems(&h);
        _cleanup_free_ char *found = describe(&h.problems);
        cr_expect_str_eq(found, "warn peer-warning kvm2;");
        problems_done(&h.problems);
}

Test(health_hosts, a_disabled_device_fails_doctor_but_not_the_test_of_a_group) {
        HealthHost hosts[] = { SAFE(1, "read-power"), WITH(2, "up", "needs-person", "disabled"),
                WITH(3, "up", "power-off", "working") };

        for (size_t i = 0; i < 2; i++) {
                Doctor d = { .group = i ? "web" : NULL,
                        .health = { .hosts = hosts, .n_hosts = ELEMENTSOF(hosts) } };

                health_add_host_problems(&d.health);
                doctor_add_health_problems(&d);
                _cleanup_free_ char *problems = describe(&d.checks);
                problems_done(&d.checks);
                doctor_check_power(&d);
                _cleanup_free_ char *checks = describe(&d.checks);
                cr_expect_str_eq(problems,
                        i ? "warn power-device-disabled kvm2;" : "fail power-device-disabled kvm2;");
                cr_assert_str_eq(checks, "ok host-loss kvm1;ok power-device kvm3;ok host-loss kvm3;");
                cr_expect(strstr(d.checks.list[0]->summary, "a hang needs a person"));
                problems_done(&d.checks);
                problems_done(&d.health.problems);
        }
}

Test(health_hosts, metrics_have_a_series_for_each_device_and_each_host_that_can_be_lost) {
        HealthHost hosts[] = { BARE(1, "up"), WITH(2, "up", "read-power", "working"), BARE(3, "down"),
                SAFE(4, "") };
        const Health h = { .hosts = hosts, .n_hosts = ELEMENTSOF(hosts) };
        _cleanup_free_ char *text = NULL;
        size_t size;

        hosts[1].devices[hosts[1].n_devices++] = (HealthDevice){ "fence_x", "failing", "broken" };
        FILE *f = open_memstream(&text, &size);
        metrics_write(f, &h, NULL, 0);
        cr_assert_eq(fclose(f), 0);

        static const char *const lines[] = {
                "_host_if_lost{host=\"kvm1\",outcome=\"needs-person\"} 1\n",
                "_host_if_lost{host=\"kvm2\",outcome=\"needs-person\"} 0\n",
                "_host_if_lost{host=\"kvm2\",outcome=\"read-power\"} 1\n",
                "_power_device_state{peer=\"kvm2\",device=\"1\",agent=\"fence_x\",state=\"failing\"} 0\n",
                "_power_device_state{peer=\"kvm2\",device=\"2\",agent=\"fence_x\",state=\"failing\"} 1\n",
        };
        for (size_t i = 0; i < ELEMENTSOF(lines); i++)
                cr_expect(strstr(text, lines[i]), "no %s in %s", lines[i], text);
        cr_expect_null(strstr(text, "host=\"kvm3\""));
        cr_expect_null(strstr(text, "host=\"kvm4\""));
}
