/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The stored objections of the witnesses stay in force until a monitor. */

#include "golden.h"

#include "request/sightings-store.h"

TestSuite(sightings, .init = set_up_exec_state, .fini = scratch_tear_down);

static Sightings load(const char *vector) {
        Sightings all = {};
        SightingsStore store;

        golden_install(vector, "node-identities");
        sightings_store_open(&store, NULL, DIR_EXEC_STATE, &all);
        return all;
}

Test(sightings, each_kind_keeps_its_fields) {
        _cleanup_(sightings_done) Sightings all = load("node-identities-1");

        cr_assert_eq(all.n, 4);
        const Sighting *is = &all.list[0], *is_not = &all.list[1], *elsewhere = &all.list[2];
        cr_expect(is->kind == SIGHTING_IS_NODE && is->by_names && is->life == SIGHTING_UNCONFIRMED);
        cr_expect(streq(is->node, "node2.example.com") && streq(is->name, "my vm"));
        cr_expect(is_not->kind == SIGHTING_NOT_NODE && streq(is_not->node, "node3"));
        cr_expect(streq(is_not->labels, "web") && streq(is_not->other_name, "web3-new"));
        cr_expect(elsewhere->kind == SIGHTING_ELSEWHERE && elsewhere->usec == 900 * USEC_PER_SEC);
        cr_expect(all.list[3].kind == SIGHTING_IS_NODE && all.list[3].life == SIGHTING_EXPIRES);
        cr_expect_str_eq(elsewhere->uuid, "00000000-0000-4000-8000-000000000001");

        _cleanup_free_ char *text = sightings_format(&all);
        golden_expect_text("node-identities-1", text);
}

Test(sightings, so_does_each_remark) {
        _cleanup_(sightings_done) Sightings all = load("node-identities-remarks");

        cr_assert_eq(all.n, 5);
        cr_expect(all.list[0].kind == SIGHTING_NOT_NODE && all.list[0].life == SIGHTING_KEPT);
        cr_expect(all.list[1].kind == SIGHTING_UNADDED && streq(all.list[1].other_name, "web5"));
        cr_expect(all.list[2].kind == SIGHTING_UNADDED && streq(all.list[2].node, "node6"));
        cr_expect_eq(all.list[3].kind, SIGHTING_FOREIGN);
        cr_expect_eq(all.list[4].kind, SIGHTING_NO_FENCING);

        _cleanup_free_ char *text = sightings_format(&all);
        golden_expect_text("node-identities-remarks", text);
}
