/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The replay file, the census and the accepted copies of the configuration. */

#include "golden.h"

#include "configuration.h"
#include "identity/replay.h"
#include "peers/inventory-file.h"

TestSuite(state, .init = set_up_exec_state, .fini = scratch_tear_down);

Test(state, packets_in_the_replay_file_stay_refused) {
        _cleanup_(replay_freep) Replay *r = NULL;

        golden_install("replay-1", "replay");
        scratch_mkdir("run");
        scratch_relocate(DIR_EXEC_RUN, "run");
        cr_assert_eq(replay_open(DIR_EXEC_RUN, DIR_EXEC_STATE, &r), 0);
        for (uint8_t i = 1; i <= 4; i++) {
                const uint8_t packet[WIRE_PACKET_SIZE] = { i };

                cr_expect_eq(replay_is_fresh(r, packet), i == 4, "packet %u", i);
        }
}

Test(state, the_domain_inventory_is_restored) {

        Inventory c = {};
        CachedLocation found;

        golden_install("census", "census");

        cr_assert_geq(inventory_load(&c, DIR_EXEC_STATE, "census"), 0);
        cr_expect_eq(c.n, 2);
        cr_assert(inventory_find(&c, "web1", &found));
        cr_expect_str_eq(found.domain.uuid, SAMPLE_UUID(1));
        cr_expect_str_eq(found.domain.labels, "a b");
        cr_assert(inventory_find(&c, SAMPLE_UUID(2), &found));
        cr_expect_str_eq(found.domain.name, "my vm");
        inventory_done(&c);
}

Test(state, the_last_known_good_configuration_loads) {
        _cleanup_(configuration_done) Configuration c = {};
        ConfError e = {};

        scratch_mkdir("groups.d");
        scratch_mkdir("keys");
        golden_install("accepted/fence-virt.conf", "fence-virt.conf");
        golden_install("accepted/groups.d/web.conf", "groups.d/web.conf");
        golden_install("accepted/keys/web.key", "keys/web.key");
        cr_assert_eq(configuration_load(scratch, NULL, &c, &e), 0, "%s", e.message);
        cr_expect_str_eq(c.settings->never.entries.words[0], "db1");
        cr_expect_eq(policy_n_groups(c.policy), 1);
        cr_expect(keyring_has(c.keyring, "web"));
}
