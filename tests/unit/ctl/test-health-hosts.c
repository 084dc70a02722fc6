/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "doctor/doctor.h"
#include "facts-fixture.h"
#include "verbs/metrics.h"

#define HOST(n, its_state, outcome, ...)                                                         \
        {                                                                                        \
                .name = "kvm" #n, .state = (its_state), .local = (n) == 1, .if_lost = (outcome), \
                .switching = "", .switch_error = "", __VA_ARGS__                                 \
        }
#define SAFE(n, outcome) HOST(n, PEER_UP, outcome, .why = "")
#define BARE(n, state)   HOST(n, state, IF_LOST_NEEDS_PERSON, .why = "no device", .needs_device = true)
#define STUCK(n, cause)  HOST(n, PEER_UP, IF_LOST_NEEDS_PERSON, .why = (cause))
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

static void use_hosts(const HealthHost *hosts, size_t n) {
        fixture_set_up();
        f->scope = SCOPE_HOST;
        f->n_members = 0;
        f->executor.n_hosts = n;
        memcpy(fixture.hosts, hosts, n * sizeof(*hosts));
}

/* Ends the use of the fixture. */
static void expect_problems(const char *expected) {
        _cleanup_(health_clear) Health h = judge();
        _cleanup_free_ char *found = describe(&h.problems);

        cr_expect_str_eq(found, expected, "%s instead of %s", found, expected);
        fixture_tear_down();
}

Test(health_hosts, each_cause_gives_one_warning_and_never_a_failure) {
        static const struct {
                HealthHost hosts[3];
                const char *expected;
        } rows[] = {
                { { SAFE(1, IF_LOST_NOT_SAID) }, "" },
                { { SAFE(1, IF_LOST_PACEMAKER), SAFE(2, IF_LOST_POWER_OFF), SAFE(3, IF_LOST_READ_POWER) },
                        "" },
                { { SAFE(1, IF_LOST_PACEMAKER), SAFE(2, IF_LOST_OTHER) }, "" },
                { { BARE(1, PEER_UP), BARE(2, PEER_UP), BARE(3, PEER_UP) }, "warn loss-needs-person ;" },
                { { BARE(1, PEER_UP), WITH(2, PEER_UP, IF_LOST_POWER_OFF, POWER_DEVICE_WORKING) },
                        "warn loss-needs-person kvm1;" },
                { { STUCK(1, "a"), BARE(2, PEER_UP), STUCK(3, "a") },
                        "warn loss-needs-person ;warn loss-needs-person kvm2;" },
                { { STUCK(1, "a"), STUCK(2, "b") },
                        "warn loss-needs-person kvm1;warn loss-needs-person kvm2;" },
                { { BARE(1, PEER_UP), BARE(2, PEER_DOWN) }, "" },
                { { BARE(1, PEER_UP), BARE(2, PEER_MAINTENANCE) }, "" },
                { { BARE(1, PEER_UP), BARE(2, PEER_UNRESPONSIVE) }, "" },
                { { STUCK(1, "no majority"), STUCK(2, "no majority"), BARE(3, PEER_DOWN) }, "" },
                { { SAFE(1, IF_LOST_POWER_OFF), BARE(2, PEER_UP), BARE(3, PEER_DOWN) },
                        "warn loss-needs-person kvm2;" },
                { { SAFE(1, IF_LOST_POWER_OFF),
                          WITH(2, PEER_UP, IF_LOST_NEEDS_PERSON, POWER_DEVICE_UNCHECKED) },
                        "warn loss-needs-person kvm2;" },
                { { SAFE(1, IF_LOST_POWER_OFF),
                          WITH(2, PEER_UP, IF_LOST_NEEDS_PERSON, POWER_DEVICE_FAILING) },
                        "warn power-device-failing kvm2;" },
                { { SAFE(1, IF_LOST_POWER_OFF), WITH(2, PEER_UP, IF_LOST_PACEMAKER, POWER_DEVICE_FAILING) },
                        "warn power-device-failing kvm2;" },
                { { BARE(1, PEER_UP),
                          WITH(2, PEER_UNRESPONSIVE, IF_LOST_NEEDS_PERSON, POWER_DEVICE_FAILING) },
                        "warn power-device-failing kvm2;" },
                { { BARE(1, PEER_UP),
                          WITH(2, PEER_MAINTENANCE, IF_LOST_NEEDS_PERSON, POWER_DEVICE_FAILING) },
                        "" },
                { { SAFE(1, IF_LOST_POWER_OFF),
                          WITH(2, PEER_UP, IF_LOST_NEEDS_PERSON, POWER_DEVICE_DISABLED) },
                        "warn power-device-disabled kvm2;" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                use_hosts(rows[i].hosts, rows[i].hosts[2].name ? 3 : rows[i].hosts[1].name ? 2 : 1);
                expect_problems(rows[i].expected);
        }
}

Test(health_hosts, the_warning_names_its_hosts_and_quotes_the_one_in_its_remedy) {
        const HealthHost hosts[] = { BARE(1, PEER_UP), BARE(2, PEER_UP) };

        use_hosts(hosts, ELEMENTSOF(hosts));
        expect_problem(
                PROBLEM_LOSS_NEEDS_PERSON_NO_DEVICE, WARNS, "the loss of kvm1 or kvm2 needs a person");
        fixture.hosts[0].if_lost = IF_LOST_READ_POWER;
        fixture.hosts[1].name = "a;b";
        expect_problem(PROBLEM_LOSS_NEEDS_PERSON_NO_DEVICE, WARNS, "fence-virtctl host 'a;b' power ");
        fixture_tear_down();
}

Test(health_hosts, an_untested_device_and_a_failing_command_are_warnings) {
        HealthHost hosts[] = { SAFE(1, IF_LOST_POWER_OFF),
                WITH(2, PEER_UP, IF_LOST_POWER_OFF, POWER_DEVICE_WORKING),
                WITH(3, PEER_DOWN, IF_LOST_READ_POWER, POWER_DEVICE_WORKING) };

        for (size_t i = 1; i < 3; i++)
                hosts[i].devices[0] = (HealthDevice){ "fence_x", POWER_DEVICE_WORKING, "", true, HEALTH_NO };
        hosts[2].switching = "on";
        hosts[2].switch_error = "No BMC answers";
        use_hosts(hosts, ELEMENTSOF(hosts));
        expect_problems("warn power-device-untested kvm2;warn power-switch-failing kvm3;");
}

Test(health_hosts, a_group_whose_requesters_would_all_be_lost_with_one_host_is_a_warning) {
        static const struct {
                const char *group, *host;
                MemberState state;
        } members[] = { { "apart", "kvm1", MEMBER_ON }, { "apart", "kvm2", MEMBER_ON },
                { "keyed", "kvm2", MEMBER_ON }, { "keyed", "kvm2", MEMBER_ON },
                { "read", "kvm1", MEMBER_ON }, { "read", "kvm1", MEMBER_ON },
                { "together", "kvm2", MEMBER_ON }, { "together", "kvm1", MEMBER_OFF },
                { "together", "kvm2", MEMBER_ON } };
        const HealthHost hosts[] = { SAFE(1, IF_LOST_READ_POWER), SAFE(2, IF_LOST_POWER_OFF) };
        HealthGroup groups[] = { { "apart" }, { "keyed", .has_network_sources = true }, { "read" },
                { "together" } };

        use_hosts(hosts, ELEMENTSOF(hosts));
        f->executor.groups = groups;
        f->executor.n_groups = ELEMENTSOF(groups);
        for (size_t i = 0; i < ELEMENTSOF(members); i++) {
                MemberFacts *member = add_member("web1", WEB1);

                member->group = members[i].group;
                member->host = members[i].host;
                member->answer.state = members[i].state;
        }
        expect_problems("warn group-on-one-host together;");
}

Test(health_hosts, a_host_with_a_warning_of_its_own_gets_no_second_one) {
        const HealthHost hosts[] = { SAFE(1, IF_LOST_PACEMAKER), STUCK(2, "it has no start gate") };

        use_hosts(hosts, ELEMENTSOF(hosts));
        (void) add_finding(PROBLEM_PEER_WARNING, "kvm2", "kvm2 has no start gate", "");
        expect_problems("warn peer-warning kvm2;");
}

Test(health_hosts, a_disabled_device_fails_doctor_but_not_the_test_of_a_group) {
        const HealthHost hosts[] = { SAFE(1, IF_LOST_READ_POWER),
                WITH(2, PEER_UP, IF_LOST_NEEDS_PERSON, POWER_DEVICE_DISABLED),
                WITH(3, PEER_UP, IF_LOST_POWER_OFF, POWER_DEVICE_WORKING) };

        for (size_t i = 0; i < 2; i++) {
                use_hosts(hosts, ELEMENTSOF(hosts));
                (void) ask_doctor();
                f->group = i ? "web" : NULL;
                _cleanup_(health_clear) Health h = health_judge(f);
                _cleanup_(problems_done) Problems checks = doctor_select(&h);
                _cleanup_free_ char *found = describe(&checks);

                cr_expect(strstr(found, i ? "warn power-device-disabled kvm2;"
                                          : "fail power-device-disabled kvm2;"),
                        "%s", found);
                cr_expect(strstr(found, "ok peers ;ok power-device kvm3;ok host-loss kvm3;"), "%s", found);
        }
        fixture_tear_down();
}

Test(health_hosts, metrics_have_a_series_for_each_device_and_each_host_that_can_be_lost) {
        HealthHost hosts[] = { BARE(1, PEER_UP), WITH(2, PEER_UP, IF_LOST_READ_POWER, POWER_DEVICE_WORKING),
                BARE(3, PEER_DOWN), SAFE(4, IF_LOST_NOT_SAID) };
        const Health h = { .facts = &(HostFacts){}, .hosts = hosts, .n_hosts = ELEMENTSOF(hosts) };
        _cleanup_free_ char *text = NULL;
        size_t size;

        hosts[1].devices[hosts[1].n_devices++] = (HealthDevice){ "fence_x", POWER_DEVICE_FAILING, "broken" };
        FILE *stream = open_memstream(&text, &size);
        metrics_write(stream, &h, &(MetricHistory){}, 0);
        cr_assert_eq(fclose(stream), 0);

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
