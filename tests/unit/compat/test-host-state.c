/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "golden.h"

#include "state-file.h"

Test(state, a_host_that_0303184_knew_to_be_off_stays_off) {
        State s = { .ring_node = 1, .outages.ring = 0x1234 };
        const OutageHost *h = &s.outages.list[1];

        state_restore(GOLDEN_DIR "/state/outage", &s);
        cr_assert_eq(s.outages.n, 2);
        cr_expect(s.outages.quorate && s.outages.changed_usec == 11);
        cr_expect(outages_is_member(&s.outages, 1) && !outages_is_off(&s.outages, 1));
        cr_expect(!outages_is_member(&s.outages, 2) && outages_is_off(&s.outages, 2));
        cr_expect(h->settled && !h->left_in_peace && h->n_old == 3 && h->old_sec == 4);
        cr_expect(h->left_usec == 5 && h->came == 6 && h->goodbye == 7);
}

Test(state, the_state_of_another_ring_is_not_restored) {
        State s = { .ring_node = 1, .outages.ring = 0x1235 };

        state_restore(GOLDEN_DIR "/state/outage", &s);
        cr_expect_eq(s.outages.n, 0);
}
