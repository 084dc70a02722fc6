/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The rules for the power of a lost host, in simulated time. This host is node 1 of two. */

#include <criterion/criterion.h>

#include "peers/power/rules.h"

#define SEC USEC_PER_SEC

enum { BMC, OUTLET };

typedef struct Loss {
        HostStates states;
        PowerConditions conditions;
        PowerReading
                readings[POWER_DEVICES_MAX]; /* what each device says; it is missing if the digest is 0 */
        uint64_t now_usec;
        PowerVerdict verdict;
        PowerOrder order;
} Loss;

static HostState *peer(Loss *l) {
        return &l->states.peers[0];
}

static PowerReading working(uint64_t digest, bool is_outlet) {
        return (PowerReading){ digest, DEVICE_ON, PROBE_ANSWERED, true, is_outlet, DEVICE_FAILURE_NONE,
                CARRIER_ANY };
}

static void lose_peer(Loss *l, bool has_outlet) {
        *l = (Loss){
                .states = { .own = { .node = 1, .gate = GATE_HOOK, .epoch = 1 }, .gate_open = true, .n = 1 },
                .conditions = { .is_requested = true,
                        .transport_is_up = true,
                        .own_turn_usec = 15 * SEC,
                        .peer_turn_usec = 15 * SEC,
                        .isolation_usec = 300 * SEC },
                .readings = { working(77, false), working(has_outlet ? 78 : 0, true) },
                .now_usec = 3000 * SEC
        };
        peer(l)->record = (HostRecord){
                .node = 2, .gate = GATE_HOOK, .epoch = 1, .boot = 5, .serial = 1, .digest = 9
        };
        peer(l)->copy_digest = peer(l)->record.digest;
        peer(l)->copy_hosts = host_states_hosts(&l->states);
        power_compare_clocks(peer(l), 5, l->now_usec, l->now_usec, l->now_usec, l->now_usec);
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++) {
                power_verify(&l->states, peer(l), i, &l->readings[i]);
                l->readings[i].probe = PROBE_SILENT;
        }
}

/* Reads the devices every second. Returns the seconds until a power-off is ordered, or 0 if that does not happen in this time. */
static unsigned run(Loss *l, unsigned seconds) {
        for (unsigned n = 1; n <= seconds; n++) {
                for (size_t i = 0; i < POWER_DEVICES_MAX; i++) {
                        PowerReading reading = l->readings[i];

                        reading.ticket = power_begin_reading(peer(l), l->now_usec);
                        reading.ended_usec = l->now_usec += SEC / POWER_DEVICES_MAX;
                        if (reading.digest != 0)
                                power_record(&l->states, peer(l), i, &reading);
                }
                l->verdict = power_decide(&l->states, peer(l), &l->conditions, l->now_usec, &l->order);
                if (l->verdict == POWER_GO)
                        return n;
        }
        return 0;
}

static void send_off(Loss *l, PowerOffResult result) {
        cr_assert_neq(run(l, 40), 0, "verdict %d", l->verdict);
        power_begin_off(peer(l), l->order.device, l->now_usec);
        power_finish_off(peer(l), l->order.device, result, l->now_usec);
}

static bool is_down(Loss *l) {
        return host_states_is_down(&l->states, peer(l), l->now_usec);
}

Test(power_rules, a_host_waits_the_longer_the_more_reason_it_has_to_doubt_itself) {
        static const struct {
                Carrier carrier;
                uint32_t changes;
                bool lacks_quorum;
                unsigned kdump_sec, wait_sec;
        } rows[] = { { CARRIER_ANY, .wait_sec = 5 }, { CARRIER_ANY, 2, .wait_sec = 60 },
                { CARRIER_NONE, 1, .wait_sec = 300 }, { CARRIER_UNKNOWN, .wait_sec = 300 },
                { CARRIER_ANY, 0, true, .wait_sec = 360 }, { CARRIER_NONE, 1, true, .wait_sec = 420 },
                { CARRIER_ANY, .kdump_sec = 200, .wait_sec = 200 } };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Loss l;

                lose_peer(&l, false);
                l.readings[BMC].carrier = rows[i].carrier;
                l.readings[BMC].carrier_changes = rows[i].changes;
                l.conditions.lacks_quorum = rows[i].lacks_quorum;
                l.conditions.kdump_usec = rows[i].kdump_sec * SEC;
                unsigned seconds = run(&l, 600);
                cr_expect(seconds >= rows[i].wait_sec && seconds <= rows[i].wait_sec + 31, "row %zu: %u s",
                        i, seconds);
        }
}

Test(power_rules, an_echo_vetoes_a_power_off_but_not_the_evidence) {
        Loss l;

        lose_peer(&l, false);
        l.readings[BMC].probe = PROBE_ECHOED;
        cr_expect_eq(run(&l, 1000), 0);
        l.readings[BMC].power = DEVICE_OFF;
        cr_expect_eq(run(&l, 1), 0);
        cr_expect(is_down(&l));
}

Test(power_rules, a_host_whose_declaration_cannot_be_relied_on_is_neither_powered_off_nor_down) {
        enum { UNDECLARED, OTHER_DIGEST, OTHER_HOSTS, JOINED_SILENTLY, N_CASES };

        for (int c = 0; c < N_CASES; c++) {
                Loss l;

                lose_peer(&l, false);
                if (c == UNDECLARED)
                        peer(&l)->record.digest = peer(&l)->copy_digest = 0;
                else if (c == OTHER_DIGEST)
                        peer(&l)->record.digest++;
                else if (c == OTHER_HOSTS)
                        host_set_add(&peer(&l)->copy_hosts, 3);
                else
                        host_states_doubt(peer(&l));
                cr_expect_eq(run(&l, 100), 0, "case %d", c);
                cr_expect_eq(l.verdict, POWER_CANNOT_LAST, "case %d", c);
                l.readings[BMC].power = DEVICE_OFF;
                cr_expect_eq(run(&l, 10), 0, "case %d", c);
                cr_expect_not(is_down(&l), "case %d", c);
        }
}

Test(power_rules, a_host_is_switched_on_again_although_the_hosts_have_changed_during_its_power_off) {
        Loss l;

        lose_peer(&l, false);
        send_off(&l, POWER_OFF_DONE);
        cr_assert_not_null(host_states_add(&l.states, 3));
        l.readings[BMC].power = DEVICE_OFF;
        cr_expect_eq(run(&l, 100), 0);
        cr_expect_not(is_down(&l));
        cr_expect(power_on_is_due(peer(&l), BMC, l.now_usec));
}

Test(power_rules, only_three_unanswered_checks_in_a_row_revoke_the_trust) {
        Loss l;

        lose_peer(&l, false);
        for (unsigned n = 0; n < 3; n++) {
                cr_expect(power_device_is_trusted(&peer(&l)->power.devices[BMC], 77));
                power_verify(&l.states, peer(&l), BMC, &l.readings[BMC]);
        }
        cr_expect_not(power_device_is_trusted(&peer(&l)->power.devices[BMC], 77));
}

/* The PDU has the key 7. */
Test(power_rules, a_doubted_outlet_stays_disabled_whatever_is_edited) {
        static const struct {
                ListedDevice listed[POWER_DEVICES_MAX];
                bool is_trusted; /* the first */
        } rows[] = { { { { 77, 7 } } }, { { { 78, 7 } } }, { { { 88, 8 }, { 77, 7 } }, true },
                { { { 77, 7 }, { 88, 8 } } }, { { { 99, 9 }, { 88, 8 } }, true }, { { { 66, 7 } } } };
        const HostStates s = {};
        HostState h = {};

        power_doubt_device(&h, 7);
        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                uint64_t digest = rows[i].listed[0].digest;

                cr_expect_not(power_arrange_devices(&h, rows[i].listed));
                power_verify(&s, &h, 0, &(PowerReading){ digest, DEVICE_ON, PROBE_ANSWERED });
                cr_expect_eq(power_device_is_trusted(&h.power.devices[0], digest), rows[i].is_trusted,
                        "row %zu", i);
        }
        power_end_doubt(&h, 7);
        cr_expect_not(power_device_is_trusted(&h.power.devices[0], 66), "it needs a check first");
        (void) power_arrange_devices(&h, (ListedDevice[]){ { 66, 7 }, {} });
        power_verify(&s, &h, 0, &(PowerReading){ 66, DEVICE_ON, PROBE_ANSWERED });
        cr_expect(power_device_is_trusted(&h.power.devices[0], 66));
}

Test(power_rules, more_failed_tests_do_not_displace_a_saved_device) {
        HostState h = {};

        (void) power_arrange_devices(&h, (ListedDevice[]){ { 77, 1 }, { 88, 2 } });
        for (uint64_t key = 1; key <= 9; key++)
                power_doubt_device(&h, key);
        for (uint64_t key = 1; key <= 9; key++)
                cr_expect_eq(power_device_is_doubted(&h, key), key <= 2 || key >= 8, "%d", (int) key);
}

Test(power_rules, the_fault_of_a_bmc_ends_with_its_options) {
        const HostStates s = {};
        HostState h = {};

        (void) power_arrange_devices(&h, (ListedDevice[]){ { 77, 7 }, {} });
        power_verify(&s, &h, 0, &(PowerReading){ 77, DEVICE_OFF, PROBE_ANSWERED });
        h.power.devices[0].has_refused = true;
        (void) power_arrange_devices(&h, (ListedDevice[]){ { 88, 8 }, { 78, 7 } });
        power_verify(&s, &h, 1, &(PowerReading){ 78, DEVICE_ON, PROBE_ANSWERED });
        cr_expect(power_device_is_trusted(&h.power.devices[1], 78));
        cr_expect(h.power.devices[1].has_refused && !h.power.devices[0].has_refused);
}

Test(power_rules, an_outlet_counts_only_if_the_bmc_is_silent_or_agrees) {
        static const struct {
                DevicePower power;
                DeviceFailure failure;
                bool counts;
        } rows[] = { { DEVICE_ON, DEVICE_FAILURE_NONE }, { DEVICE_UNKNOWN, DEVICE_FAILURE_BUSY },
                { DEVICE_UNKNOWN, DEVICE_FAILURE_LOGIN }, { DEVICE_UNKNOWN, DEVICE_FAILURE_NOT_ASKED },
                { DEVICE_UNKNOWN, DEVICE_FAILURE_SILENT, true }, { DEVICE_OFF, DEVICE_FAILURE_NONE, true } };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Loss l;

                lose_peer(&l, true);
                l.conditions.is_requested = false;
                l.readings[OUTLET].power = DEVICE_OFF;
                l.readings[BMC].power = rows[i].power;
                l.readings[BMC].failure = rows[i].failure;
                cr_expect_eq(run(&l, 10), 0);
                cr_expect_eq(is_down(&l), rows[i].counts, "row %zu", i);
        }
}

Test(power_rules, an_outlet_that_the_bmc_has_contradicted_is_disabled_and_the_bmc_used) {
        Loss l;

        lose_peer(&l, true);
        l.readings[OUTLET].power = DEVICE_OFF;
        cr_assert_neq(run(&l, 40), 0);
        cr_expect_eq(l.order.device, BMC);
        l.readings[BMC].power = DEVICE_UNKNOWN;
        l.readings[BMC].failure = DEVICE_FAILURE_SILENT;
        cr_expect_eq(run(&l, 10), 0);
        cr_expect_not(is_down(&l));
}

Test(power_rules, a_power_off_is_repeated_without_its_request_until_a_sign_of_life) {
        Loss l;

        lose_peer(&l, false);
        send_off(&l, POWER_OFF_NOT_SENT);
        l.conditions.is_requested = false;
        send_off(&l, POWER_OFF_NOT_SENT);
        l.readings[BMC].probe = PROBE_ECHOED;
        cr_expect_eq(run(&l, 1), 0);
        l.readings[BMC].probe = PROBE_SILENT;
        cr_expect_eq(run(&l, 100), 0);
        cr_expect_eq(peer(&l)->power.wanted, WANT_NOTHING);
}

Test(power_rules, a_host_is_switched_on_only_if_a_command_may_have_reached_its_device) {
        for (PowerOffResult result = 0; result < _POWER_OFF_MAX; result++) {
                Loss l;

                lose_peer(&l, false);
                send_off(&l, result);
                power_after_boot(peer(&l), l.now_usec);
                l.readings[BMC].power = DEVICE_OFF;
                cr_expect_eq(run(&l, 100), 0);
                cr_expect_eq(power_on_is_due(peer(&l), BMC, l.now_usec),
                        result == POWER_OFF_UNCONFIRMED || result == POWER_OFF_DONE, "result %d", result);
        }
}

Test(power_rules, an_outlet_keeps_its_trust_and_its_duty_when_the_bmc_is_removed_during_the_loss) {
        Loss l;

        lose_peer(&l, true);
        l.readings[BMC].power = DEVICE_UNKNOWN;
        l.readings[BMC].failure = DEVICE_FAILURE_NOT_ASKED;
        send_off(&l, POWER_OFF_DONE);
        cr_assert_eq(l.order.device, OUTLET);
        l.readings[OUTLET].power = DEVICE_OFF;
        cr_expect_eq(run(&l, 10), 0);
        cr_expect_not(is_down(&l));

        cr_expect_not(power_arrange_devices(peer(&l), (ListedDevice[]){ { 78, 8 }, {} }));
        l.readings[0] = TAKE(l.readings[OUTLET], (PowerReading){});
        cr_expect_eq(run(&l, 10), 0);
        cr_expect(is_down(&l));
        cr_expect(power_on_is_due(peer(&l), 0, l.now_usec));
}

Test(power_rules, the_removal_of_the_device_that_has_cut_the_power_is_reported) {
        Loss l;

        lose_peer(&l, true);
        send_off(&l, POWER_OFF_DONE);
        cr_assert_eq(l.order.device, BMC);
        cr_expect_not(power_arrange_devices(peer(&l), (ListedDevice[]){ { 78, 8 }, { 77, 7 } }));
        cr_expect(power_on_is_due(peer(&l), 1, UINT64_MAX) && !power_on_is_due(peer(&l), 0, UINT64_MAX));
        cr_expect(power_arrange_devices(peer(&l), (ListedDevice[]){ { 78, 8 }, {} }));
        cr_expect(power_device_is_trusted(&peer(&l)->power.devices[0], 78));
}

Test(power_rules, a_device_that_moves_and_changes_in_one_edit_still_switches_on) {
        Loss l;

        lose_peer(&l, true);
        (void) power_arrange_devices(peer(&l), (ListedDevice[]){ { 77, 7 }, { 78, 8 } });
        send_off(&l, POWER_OFF_DONE);
        cr_assert_eq(l.order.device, BMC);
        cr_expect_not(power_arrange_devices(peer(&l), (ListedDevice[]){ { 78, 8 }, { 77, 7 } }));
        cr_expect_not(power_arrange_devices(peer(&l), (ListedDevice[]){ { 79, 7 }, {} }));
        cr_expect(power_on_is_due(peer(&l), 0, UINT64_MAX));
}

Test(power_rules, a_host_that_an_operator_has_confirmed_off_stays_off) {
        Loss l;

        lose_peer(&l, false);
        send_off(&l, POWER_OFF_DONE);
        l.readings[BMC].power = DEVICE_OFF;
        cr_assert_eq(host_states_confirm(&l.states, peer(&l), l.now_usec), 0);
        cr_expect_eq(run(&l, 100), 0);
        cr_expect_not(power_on_is_due(peer(&l), BMC, l.now_usec));
}

Test(power_rules, a_host_that_was_just_powered_off_does_not_strike_back) {
        const PowerView view = { 1, { { 1, VIEW_SPENT } } };
        Loss l;

        lose_peer(&l, false);
        power_receive_view(&l.states, peer(&l), &view, 0, l.now_usec);
        cr_expect_geq(run(&l, 700), 600);
}
