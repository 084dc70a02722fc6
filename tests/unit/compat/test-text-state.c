/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The host states, the inventory and the saved definitions that release da320ab4 has left. */

#include "golden.h"

#include "peers/inventory-file.h"
#include "peers/states/fence-records.h"
#include "peers/states/host-states.h"
#include "qemu/change.h"

TestSuite(state, .init = scratch_set_up, .fini = scratch_tear_down);

Test(state, the_host_states_are_restored) {
        char text[4096] = "";
        HostStates s;

        (void) golden_read("state/hosts", text, sizeof(text));
        cr_assert_eq(host_states_parse(text, &s), 0);
        cr_expect(s.own.node == 1 && s.own.gate == GATE_HOOK && s.own.epoch == 11 &&
                  s.own.boot == 0x0102030405060708);
        cr_assert_eq(s.n, 3);

        HostState *h = host_states_find(&s, 2);
        cr_assert(h);
        cr_expect_str_eq(h->name, "kvm2");
        cr_expect(h->record.gate == GATE_HOOK && h->record.epoch == 21 && h->record.boot == 22 &&
                  h->record.version == 23);
        cr_expect(h->record.evidence == EVIDENCE_FENCED && h->record.lasting && h->seen && h->fence_used);
        cr_expect(h->fenced_epoch == 21 && h->fenced.n == 1);
        fence_records_add(h, SAMPLE_UUID(1));
        cr_expect_eq(h->fenced.n, 1, "the domain is recognized by its hash");
        fence_records_add(h, SAMPLE_UUID(2));
        cr_expect_eq(h->fenced.n, 2);

        h = host_states_find(&s, 3);
        cr_assert(h);
        cr_expect_str_eq(h->name, "kvm3.example.com");
        cr_expect(h->record.gate == GATE_NONE && h->record.evidence == EVIDENCE_CONFIRMED &&
                  !h->record.lasting && h->record.until_usec == 1600000000 && h->seen && !h->fence_used);
        cr_expect_gt(h->fenced.n, FENCED_MAX, "all domains");

        h = host_states_find(&s, 4);
        cr_expect(h && !h->seen && h->record.gate == GATE_UNKNOWN && h->record.evidence == EVIDENCE_NONE);
}

Test(state, the_inventory_is_restored) {
        static const struct {
                const char *uuid, *name, *labels;
                uint32_t node, flags;
                uint64_t seen_sec;
        } want[] = {
                { SAMPLE_UUID(1), "web1", "a b", INVENTORY_LOCAL, DOMAIN_PRESENT, 901 },
                { SAMPLE_UUID(1), "web1", "a b", 2, DOMAIN_PRESENT | DOMAIN_RUNNING | DOMAIN_TRANSIENT,
                        902 },
                { SAMPLE_UUID(2), "my vm", "", 3, DOMAIN_PRESENT | DOMAIN_RUNNING | DOMAIN_UNGATED, 903 },
                { SAMPLE_UUID(3), "Größe", "", INVENTORY_ANY, 0, 904 },
        };
        _cleanup_(inventory_done) Inventory c = {};

        cr_assert_geq(inventory_load(&c, GOLDEN_DIR "/state/inventory"), 0);
        cr_assert_eq(c.n, ELEMENTSOF(want));
        for (size_t i = 0; i < c.n; i++) {
                const KnownDomain *d = &c.list[i];

                cr_expect_str_eq(d->uuid, want[i].uuid);
                cr_expect_str_eq(d->name, want[i].name);
                cr_expect_str_eq(d->labels, want[i].labels);
                cr_expect(d->node == want[i].node && d->flags == want[i].flags &&
                                  d->seen_sec == want[i].seen_sec,
                        "entry %zu", i);
        }
        cr_expect(inventory_is_complete(&c, INVENTORY_LOCAL) && inventory_is_complete(&c, 2));
        cr_expect_not(inventory_is_complete(&c, 3));
}

Test(state, a_reboot_finds_the_saved_definition) {
        scratch_mkdir("persistent");
        golden_install("state/definitions/" SAMPLE_UUID(1), SAMPLE_UUID(1));
        golden_install("state/definitions/persistent/" SAMPLE_UUID(2), "persistent/" SAMPLE_UUID(2));

        _cleanup_free_ char *transient = definition_find(scratch, false, SAMPLE_UUID(1)),
                            *persistent = definition_find(scratch, true, SAMPLE_UUID(2));
        cr_assert(transient && persistent);
        cr_expect_str_eq(transient, "<domain><name>web1</name></domain>\n");
        cr_expect_str_eq(persistent, "<domain><name>web2</name></domain>\n");
        cr_expect_null(definition_find(scratch, false, SAMPLE_UUID(2)), "undefined during its reboot");
}
