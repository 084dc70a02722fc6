/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "golden.h"

#include "map.h"

Test(delegate_conf, it_keeps_its_agent_and_its_machines, .init = scratch_set_up, .fini = scratch_tear_down) {
        _cleanup_(map_freep) Map *map = NULL;
        ConfError e = {};

        golden_install("delegate.conf", "delegate.conf");
        cr_assert_eq(map_new(scratch, &map, &e), 0, "%s", e.message);
        cr_expect_eq(map->n_machines, 2);
        const Machine *web2 = map_find(map, "web2");
        cr_assert(web2);
        cr_expect_str_eq(web2->plug, "102");
        cr_expect_str_eq(web2->agent->name, "fence_pve");
        cr_expect_str_eq(web2->agent->options,
                "ip=pve.example.com\nusername=fence@pve\npassword=...\npve_node_auto=1\n");
}
