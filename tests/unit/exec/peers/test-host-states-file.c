/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <string.h>

#include "peers/states/host-states.h"

static const char version_1[] = "fence-virt hosts 1\n"
                                "1 3 7 99 0 0 0 0 0 0 0 0 -\n"
                                "2 3 5 88 4 3 1 600 1 1 5 2 11 12 node 2\n"
                                "end\n";

static int parse(size_t size, HostStates *ret) {
        _cleanup_free_ char *text = strndup(version_1, size);

        return host_states_parse(text, ret);
}

Test(host_states_file, version_1_is_read_and_written_as_version_3) {
        _cleanup_free_ char *text = NULL;
        HostStates s;

        cr_assert_eq(parse(sizeof(version_1), &s), 0);
        cr_expect(s.own.node == 1 && s.own.epoch == 7 && s.n == 1);
        cr_expect(s.peers[0].record.evidence == EVIDENCE_CONFIRMED && s.peers[0].fenced.hashes[1] == 12);
        cr_expect_str_eq(s.peers[0].name, "node 2");
        cr_assert_eq(host_states_format(&s, &text), 0);
        cr_expect_str_eq(text, "fence-virt hosts 3\n"
                               "1 3 7 99 0 0 0 0 0 0 0 0 0 0 0 0 -\n"
                               "2 3 5 88 4 3 1 600 1 1 5 2 0 0 0 0 11 12 node 2\n"
                               "end\n");
}

Test(host_states_file, version_2_is_read_whole) {
        static const char version_2[] = "fence-virt hosts 2\n"
                                        "1 3 7 99 0 0 0 0 0 0 0 0 4 44 0 0 -\n"
                                        "2 3 5 88 4 3 1 600 1 1 5 1 6 66 1 1 11 node 2\n"
                                        "power 1 2 3 4 5 6 18446744073709551609 8 9 10 \n"
                                        "end\n";
        _cleanup_free_ char *copy = strdup(version_2), *text = NULL;
        HostStates s;

        cr_assert_eq(host_states_parse(copy, &s), 0);
        cr_expect(s.own.serial == 4 && s.peers[0].record.digest == 66 && s.peers[0].awaits_report);
        cr_expect(s.peers[0].power.devices[1].disabled == 4 && s.peers[0].power.clocks.ahead_least == -7);
        cr_assert_eq(host_states_format(&s, &text), 0);
        cr_expect_str_eq(text,
                "fence-virt hosts 3\n"
                "1 3 7 99 0 0 0 0 0 0 0 0 4 44 0 0 -\n"
                "2 3 5 88 4 3 1 600 1 1 5 1 6 66 1 1 11 node 2\n"
                "power 1 2 3 4 5 6 18446744073709551609 8 9 10 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 \n"
                "end\n");
}

Test(host_states_file, version_3_is_read_and_written) {
        static const char version_3[] =
                "fence-virt hosts 3\n"
                "1 3 7 99 0 0 0 0 0 0 0 0 4 44 0 0 -\n"
                "2 3 5 88 4 3 1 600 1 1 5 1 6 66 1 1 11 node 2\n"
                "power 1 2 3 4 5 6 7 8 9 10 3 12 13 14 15 1 17 18 0 20 21 22 23 24 25 26 27 \n"
                "end\n";
        _cleanup_free_ char *copy = strdup(version_3), *text = NULL;
        HostStates s;

        cr_assert_eq(host_states_parse(copy, &s), 0);
        const PeerPower *p = &s.peers[0].power;
        cr_expect(p->wanted == WANT_ON && p->on_usec == 13 && p->carrier_changed_usec == 15);
        cr_expect(p->devices[0].has_refused && p->devices[1].commanded_usec == 20 && p->doubted[3] == 27);
        cr_assert_eq(host_states_format(&s, &text), 0);
        cr_expect_str_eq(text, version_3);
}

Test(host_states_file, every_truncation_is_refused) {
        HostStates s;

        for (size_t size = 0; size < strlen(version_1); size++)
                cr_expect_eq(parse(size, &s), -EBADMSG, "%zu bytes", size);
}

Test(host_states_file, a_report_has_the_stored_promise_by_the_clock_of_its_receiver) {
        HostReport report;
        HostStates s;

        cr_assert_eq(parse(sizeof(version_1), &s), 0);
        host_states_report(&s, &s.peers[0], -500, &report);
        cr_expect(report.peers[0].until_usec == 100 && report.fenced.hashes[1] == 12);
}

/* Node 2 has the reserved gate, and node 3 the hook without a declaration. Both were fenced. */
Test(host_states_file, stored_evidence_does_not_last_without_a_declared_gate) {
        char text[] = "fence-virt hosts 1\n"
                      "1 3 7 99 0 0 0 0 0 0 0 0 -\n"
                      "2 2 0 0 1 1 1 0 1 1 0 0 kvm2\n"
                      "3 3 5 88 1 1 1 0 1 1 0 0 kvm3\n"
                      "end\n";
        HostStates s;

        cr_assert_eq(host_states_parse(text, &s), 0);
        cr_assert_eq(s.n, 2);
        s.quorate = true;
        for (size_t i = 0; i < s.n; i++) {
                s.peers[i].synced = false;
                s.peers[1 - i].synced = true;
                cr_assert(s.peers[i].record.lasting && host_states_has_majority(&s));
                cr_expect_not(host_states_is_down(&s, &s.peers[i], 1), "%s", s.peers[i].name);
        }
}
