/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Over multicast, the host that runs the target replies first. */

#include <string.h>

#include "bus-fixture.h"

#define NOT_LOCAL "[Multicast]\nLocalGuestsOnly=no\n"

/* How long Open took, in whole seconds. */
static unsigned seconds(Fixture *f, Action action, const char *target) {
        uint64_t begin = now_monotonic();
        Call c;

        open_multicast(f, action, target, 1, &c);
        cr_assert_str_empty(c.error);
        return (unsigned) ((now_monotonic() - begin) / USEC_PER_SEC);
}

Test(multicast_delay, is_shortest_where_the_target_runs) {
        static const struct {
                const char *target;
                unsigned seconds;
        } table[] = {
                { "vm1", 0 }, { "vm5", 1 }, /* is off */
                { "nobody", 2 }, { "vm3", 2 }, /* running, but not in the requester's group */
        };
        Fixture *f = fixture();

        set_conf(f, NOT_LOCAL);
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                unsigned n = seconds(f, ACTION_OFF, table[i].target);

                cr_expect_geq(n, table[i].seconds, "%s: %u", table[i].target, n);
                cr_expect(table[i].seconds > 0 || n == 0, "%s: %u", table[i].target, n);
        }
        cr_expect_eq(seconds(f, ACTION_LIST, ""), 0);
        set_conf(f, NOT_LOCAL "[Libvirt]\nOnlyHost=yes\n");
        cr_expect_geq(seconds(f, ACTION_OFF, "nobody"), 2, "another host may have other guests");
        fixture_end(f);
}
