/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "peers/states/fence-records.h"

#define NOW   (1000 * USEC_PER_SEC)
#define LATER (NOW + CONFIRMATION_USEC)

static HostStates hosts[4]; /* by node ID */

static HostState *peer(uint32_t at, uint32_t node) {
        return host_states_find(&hosts[at], node);
}

static bool is_down(uint32_t at, uint32_t node, uint64_t now) {
        return host_states_is_down(&hosts[at], peer(at, node), now);
}

static Admission admission(uint32_t at) {
        return host_states_admission(&hosts[at], NOW);
}

static void report(uint32_t from, uint32_t to) {
        HostReport r;

        host_states_report(&hosts[from], peer(from, to), 0, &r);
        host_states_receive(&hosts[to], peer(to, from), &r, NOW);
        /* The declaration follows. */
        peer(to, from)->copy_digest = r.own.digest;
        peer(to, from)->copy_hosts = host_states_hosts(&hosts[from]);
}

static void meet(uint32_t a, uint32_t b) {
        host_states_connect(peer(a, b));
        host_states_connect(peer(b, a));
        for (int i = 0; i < 2; i++) {
                report(a, b);
                report(b, a);
        }
}

static void isolate(uint32_t node) {
        for (size_t i = 0; i < hosts[node].n; i++) {
                host_states_disconnect(&hosts[node].peers[i]);
                host_states_disconnect(peer(hosts[node].peers[i].record.node, node));
        }
}

static void boot(uint32_t node) {
        isolate(node);
        host_states_begin_epoch(&hosts[node], hosts[node].own.boot + 1);
}

static void confirm(uint32_t at, uint32_t node) {
        cr_assert_eq(host_states_confirm(&hosts[at], peer(at, node), NOW), 0);
}

static void site(uint32_t n, GateKind gate) {
        for (uint32_t a = 1; a <= n; a++) {
                hosts[a].own.node = a;
                hosts[a].gate_open = true;
                host_states_set_declaration(&hosts[a], 100 + a);
                host_states_declare(&hosts[a], gate);
                for (uint32_t b = 1; b <= n; b++)
                        (void) host_states_add(&hosts[a], b);
                for (uint32_t b = 1; b < a; b++)
                        meet(a, b);
        }
        /* Each confirms that the others have no fence records for it. */
        for (uint32_t a = 1; a <= n; a++) {
                fence_records_hand_over(&hosts[a]);
                for (uint32_t b = 1; b <= n; b++)
                        if (b != a)
                                report(a, b);
        }
}

Test(host_states, a_running_host_cannot_be_confirmed_or_forgotten) {
        site(2, GATE_HOOK);
        cr_expect_eq(host_states_confirm(&hosts[1], peer(1, 2), NOW), -EBUSY);
        isolate(2);
        host_states_set_membership(peer(1, 2), MEMBERSHIP_PRESENT);
        cr_expect_eq(host_states_confirm(&hosts[1], peer(1, 2), NOW), -EBUSY);
        cr_expect_eq(host_states_forget(peer(1, 2)), -EBUSY);
}

Test(host_states, down_lasts_until_the_host_returns) {
        site(2, GATE_HOOK);
        isolate(2);
        cr_expect_not(is_down(1, 2, NOW));
        confirm(1, 2);
        boot(2);
        cr_expect(is_down(1, 2, LATER));
        cr_expect_eq(admission(2), ADMISSION_NONE);
        meet(1, 2);
        cr_expect_eq(admission(2), ADMISSION_ALL);
        isolate(2);
        cr_expect_not(is_down(1, 2, NOW));
}

Test(host_states, without_a_gate_only_a_confirmation_counts_and_it_expires) {
        site(2, GATE_NONE);
        isolate(2);
        host_states_set_fenced(&hosts[1], peer(1, 2), true);
        cr_expect_not(is_down(1, 2, NOW));
        confirm(1, 2);
        cr_expect(is_down(1, 2, LATER - 1));
        cr_expect_not(is_down(1, 2, LATER));
}

Test(host_states, a_host_that_boots_alone_needs_one_confirmation) {
        site(2, GATE_HOOK);
        isolate(2);
        confirm(1, 2);
        boot(1);
        cr_expect_eq(admission(1), ADMISSION_NONE);
        confirm(1, 2);
        cr_expect_eq(admission(1), ADMISSION_REST_DOWN);
}

Test(host_states, peers_learn_confirmations_and_withdrawals) {
        site(3, GATE_HOOK);
        isolate(3);
        confirm(1, 3);
        report(1, 2);
        cr_expect(is_down(2, 3, LATER));
        boot(1);
        meet(1, 2);
        cr_expect(is_down(1, 3, LATER));
        host_states_withdraw(peer(2, 3));
        meet(1, 2);
        cr_expect_not(is_down(1, 3, NOW) || is_down(2, 3, NOW));
}

Test(host_states, a_withdrawn_fence_is_not_applied_again) {
        site(2, GATE_HOOK);
        isolate(2);
        host_states_set_fenced(&hosts[1], peer(1, 2), true);
        cr_expect(is_down(1, 2, LATER));
        host_states_withdraw(peer(1, 2));
        host_states_set_fenced(&hosts[1], peer(1, 2), true);
        cr_expect_not(is_down(1, 2, NOW));
}

Test(host_states, a_majority_admits_a_host_and_the_minority_does_not_miss_it) {
        site(3, GATE_HOOK);
        isolate(3);
        confirm(1, 3);
        isolate(1);
        boot(3);
        meet(2, 3);
        cr_expect_eq(admission(3), ADMISSION_MAJORITY);
        cr_expect_not(is_down(1, 3, NOW));
        isolate(3);
        meet(1, 2);
        cr_expect_not(is_down(1, 3, NOW));
}

Test(host_states, confirmations_in_a_minority_expire_unless_a_majority_returns) {
        site(3, GATE_HOOK);
        boot(1);
        isolate(2);
        confirm(1, 2);
        cr_expect_eq(admission(1), ADMISSION_NONE);
        confirm(1, 3);
        cr_expect_eq(admission(1), ADMISSION_REST_DOWN);
        cr_expect_not(is_down(1, 3, LATER));
        boot(2);
        meet(1, 2);
        cr_expect(is_down(1, 3, LATER));
}

Test(host_states, a_report_from_an_earlier_epoch_does_not_open_the_gate) {
        HostReport late;

        site(2, GATE_HOOK);
        host_states_enter_maintenance(&hosts[2]);
        host_states_report(&hosts[2], peer(2, 1), 0, &late);
        boot(1);
        host_states_receive(&hosts[1], peer(1, 2), &late, NOW);
        cr_expect_eq(admission(1), ADMISSION_NONE);
}

Test(host_states, a_reinstalled_host_overtakes_its_old_epoch) {
        site(2, GATE_HOOK);
        boot(2);
        meet(1, 2);
        hosts[2].own.epoch = 0;
        boot(2);
        meet(1, 2);
        cr_expect_eq(admission(2), ADMISSION_ALL);
        cr_expect_eq(peer(1, 2)->record.boot, hosts[2].own.boot);
}

Test(host_states, a_returning_host_learns_which_domains_were_reported_off) {
        site(2, GATE_HOOK);
        fence_records_add(peer(1, 2), "a");
        fence_records_add(peer(1, 2), "a");
        for (int i = 0; i < 2; i++) {
                boot(2);
                meet(1, 2);
                cr_expect_eq(hosts[2].fenced.n, 1, "until its images are set aside");
        }
        fence_records_hand_over(&hosts[2]);
        report(2, 1);
        cr_expect_eq(peer(1, 2)->fenced.n, 1, "fenced-gate is still at work");
        fence_records_hand_over(&hosts[2]);
        report(2, 1);
        cr_expect_eq(peer(1, 2)->fenced.n, 0);
        for (int c = 1; c < FENCED_MAX + 9; c++)
                fence_records_add(peer(1, 2), (char[]){ (char) c, 0 });
        report(1, 2);
        cr_expect_eq(hosts[2].fenced.n, FENCED_MAX + 1);
}

Test(host_states, a_host_that_is_added_again_restores_no_guest) {
        site(2, GATE_HOOK);
        boot(2);
        host_states_remove(&hosts[1], peer(1, 2));
        (void) host_states_add(&hosts[1], 2);
        meet(1, 2);
        cr_expect_eq(hosts[2].fenced.n, FENCED_MAX + 1);
}

Test(host_states, the_set_shrinks_only_on_purpose) {
        site(2, GATE_HOOK);
        HostState *h = peer(1, 2);
        cr_expect_not(host_states_may_remove(&hosts[1], h, false, NOW), "connected");
        isolate(2);
        cr_expect_not(host_states_may_remove(&hosts[1], h, false, NOW), "it may rely on this host's gate");
        cr_expect(host_states_may_remove(&hosts[1], &(HostState){ .seen = true }, false, NOW),
                "it has never reported");
        cr_expect_not(host_states_may_remove(&hosts[1], h, true, NOW));
        confirm(1, 2);
        cr_expect(host_states_may_remove(&hosts[1], h, true, NOW), "down");
        cr_assert_eq(host_states_forget(h), 0);
        cr_expect(host_states_may_remove(&hosts[1], h, true, NOW), "forgotten");
        h->configured = true;
        cr_expect_not(host_states_may_remove(&hosts[1], h, false, NOW) || is_down(1, 2, NOW));
}

Test(host_states, a_reinstalled_host_does_not_vouch_for_evidence_that_it_has_outdated) {
        site(3, GATE_HOOK);
        isolate(3);
        confirm(1, 3);
        isolate(1);
        boot(3);
        meet(2, 3);
        cr_expect_eq(admission(3), ADMISSION_MAJORITY);
        isolate(2);
        hosts[2] = (HostStates){ .own.node = 2 };
        (void) host_states_add(&hosts[2], 1);
        (void) host_states_add(&hosts[2], 3);
        host_states_begin_generation(&hosts[2], 1);
        meet(1, 2);
        cr_expect_not(is_down(1, 3, NOW) || is_down(2, 3, NOW));
}

Test(host_states, no_majority_opens_the_gate_while_a_peer_may_count_other_hosts) {
        site(2, GATE_HOOK);
        boot(2);
        host_states_add(&hosts[2], 3)->acked = true;
        cr_expect_eq(admission(2), ADMISSION_MAJORITY);
        hosts[2].hosts_changed = true;
        cr_expect_eq(admission(2), ADMISSION_NONE);
}

Test(host_states, the_records_of_a_peer_that_is_removed_before_the_gate_opens_are_missed) {
        site(2, GATE_HOOK);
        boot(2);
        host_states_remove(&hosts[2], peer(2, 1));
        cr_expect_eq(admission(2), ADMISSION_ALL);
        fence_records_update(&hosts[2]);
        cr_expect_eq(hosts[2].fenced.n, FENCED_MAX + 1);
}

Test(host_states, images_are_in_doubt_until_the_last_peer_has_sent_its_records) {
        char *text;

        site(3, GATE_HOOK);
        boot(3);
        meet(2, 3);
        host_states_set_gate_open(&hosts[3], true);
        cr_expect_not(fence_records_are_complete(&hosts[3]));
        cr_assert_eq(host_states_format(&hosts[3], &text), 0);
        cr_assert_eq(host_states_parse(text, &hosts[3]), 0, "the executor restarts");
        free(text);
        host_states_set_gate_open(&hosts[3], true);
        cr_expect(peer(3, 1)->owes_records && !peer(3, 2)->owes_records);
        meet(1, 3);
        host_states_set_gate_open(&hosts[3], true);
        cr_expect(fence_records_are_complete(&hosts[3]));
        cr_expect_eq(hosts[3].fenced.n, 0);
}

Test(host_states, a_peer_that_has_never_reported_casts_no_doubt) {
        HostStates s = { .own.node = 1 };

        host_states_add(&s, 2)->seen = true;
        host_states_begin_epoch(&s, 1);
        host_states_set_gate_open(&s, false);
        cr_expect(fence_records_are_complete(&s));
}

Test(host_states, no_majority_opens_the_gate_of_a_reinstalled_host) {
        site(3, GATE_HOOK);
        host_states_begin_generation(&hosts[3], 1);
        boot(3);
        meet(2, 3);
        cr_expect_eq(admission(3), ADMISSION_NONE);
        meet(1, 3);
        cr_expect_eq(admission(3), ADMISSION_ALL);
        host_states_set_gate_open(&hosts[3], true);
        boot(3);
        meet(2, 3);
        cr_expect_eq(admission(3), ADMISSION_MAJORITY);
}
