/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdio.h>

#include "identity/identify.h"

#define UUID "00000000-0000-4000-8000-00000000000"

Test(port_cache, maps_a_port_to_its_last_domain) {
        static const WorkerRecord records[] = {
                { .name = "vm1", .uuid = UUID "1", .port = "vnet1" },
                { .name = "vm2", .uuid = UUID "2", .port = "vnet2" },
        };
        PortCache p = {};

        cr_expect_null(port_cache_find(&p, "vnet1"));
        port_cache_learn(&p, "vnet1", UUID "7");
        port_cache_learn(&p, "vnet3", UUID "3");
        cr_expect_str_eq(port_cache_find(&p, "vnet1"), UUID "7");
        port_cache_replace(&p, records, ELEMENTSOF(records));
        cr_expect_str_eq(port_cache_find(&p, "vnet1"), UUID "1");
        cr_expect_str_eq(port_cache_find(&p, "vnet2"), UUID "2");
        cr_expect_null(port_cache_find(&p, "vnet3"), "gone");
        cr_expect_null(port_cache_find(&p, "vnet"));
        port_cache_learn(&p, "vnet2", UUID "9");
        cr_expect_str_eq(port_cache_find(&p, "vnet2"), UUID "9", "it has another owner now");
        cr_expect_eq(p.n, 2);
        port_cache_replace(&p, NULL, 0);
        cr_expect_null(port_cache_find(&p, "vnet1"));
        port_cache_done(&p);
}

Test(port_cache, the_oldest_is_forgotten_when_there_are_too_many) {
        char name[WORKER_PORT_SIZE];
        PortCache p = {};

        for (unsigned i = 0; i <= PORTS_MAX; i++) {
                (void) snprintf(name, sizeof(name), "vnet%u", i);
                port_cache_learn(&p, name, UUID "1");
        }
        cr_expect_eq(p.n, PORTS_MAX);
        cr_expect_null(port_cache_find(&p, "vnet0"));
        cr_expect_not_null(port_cache_find(&p, "vnet1"));
        cr_expect_not_null(port_cache_find(&p, name));
        port_cache_done(&p);
}
