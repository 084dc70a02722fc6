/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Version 3 of the host states: what is known of each peer's power, and whether it owes fence records. */

#include "golden.h"

#include "peers/states/host-states.h"

/* Every stored number of kvm2's power differs from the others, but for the flags. */
static const HostStates sample = {
        .own = { .node = 1, .gate = GATE_HOOK, .epoch = 11, .boot = 0x0102030405060708, .serial = 14, .digest = 15 },
        .n = 4,
        .peers = {
                { .record = { .node = 2, .gate = GATE_HOOK, .epoch = 21, .boot = 22, .version = 23, .evidence = EVIDENCE_POWERED_OFF, .lasting = 1 },
                        .name = "kvm2", .seen = true, .owes_records = true,
                        .power = { .devices = { { .key = 71, .verified = 51, .disabled = 52, .has_refused = true, .commanded_usec = 65, .carrier_mark = 66 },
                                           { .key = 72, .verified = 53, .disabled = 54, .commanded_usec = 67, .carrier_mark = 68 } },
                                .doubted = { 73, 74, 75, UINT64_MAX }, .wanted = WANT_ON, .wanted_epoch = 61, .on_usec = 62,
                                .off_epoch = 20, .off_usec = 55, .struck_usec = 63, .clocks = { -56, 57, 58 }, .clocks_boot = 59,
                                .carrier_changed_usec = 64 } },
                { .record.node = 3, .name = "kvm3", .owes_records = true },
                { .record.node = 4, .name = "kvm4", .power = { .wanted = WANT_OFF, .devices[1].has_refused = true } },
                { .record.node = 5, .name = "kvm5", .power.wanted = WANT_OFF_WITHDRAWN },
        },
};

static void expect_power(const PeerPower *p, const PeerPower *want) {
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++) {
                const PowerDevice *d = &p->devices[i], *w = &want->devices[i];

                cr_expect(d->key == w->key && d->verified == w->verified && d->disabled == w->disabled);
                cr_expect(d->has_refused == w->has_refused && d->commanded_usec == w->commanded_usec &&
                          d->carrier_mark == w->carrier_mark);
        }
        cr_expect_arr_eq(p->doubted, want->doubted, sizeof(p->doubted));
        cr_expect(p->wanted == want->wanted && p->wanted_epoch == want->wanted_epoch &&
                  p->on_usec == want->on_usec);
        cr_expect(p->off_epoch == want->off_epoch && p->off_usec == want->off_usec &&
                  p->struck_usec == want->struck_usec);
        cr_expect_arr_eq(&p->clocks, &want->clocks, sizeof(p->clocks));
        cr_expect(p->clocks_boot == want->clocks_boot &&
                  p->carrier_changed_usec == want->carrier_changed_usec);
}

Test(hosts_3, they_are_written_the_same_way) {
        _cleanup_free_ char *text = NULL;

        cr_assert_eq(host_states_format(&sample, &text), 0);
        golden_expect_text("hosts-3/sample", text);
}

Test(hosts_3, the_power_and_the_owed_records_are_restored) {
        char text[4096] = "";
        HostStates s;

        (void) golden_read("hosts-3/sample", text, sizeof(text));
        cr_assert_eq(host_states_parse(text, &s), 0);
        cr_expect(s.own.epoch == 11 && s.own.serial == 14 && s.own.digest == 15);
        cr_assert_eq(s.n, sample.n);
        for (const HostState *want = sample.peers; want < sample.peers + sample.n; want++) {
                const HostState *h = host_states_find(&s, want->record.node);

                cr_assert(h, "%s", want->name);
                cr_expect_str_eq(h->name, want->name);
                cr_expect(
                        h->record.evidence == want->record.evidence && h->owes_records == want->owes_records,
                        "%s", want->name);
                expect_power(&h->power, &want->power);
        }
}
