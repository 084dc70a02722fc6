/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "golden.h"

#include "state-file.h"

Test(state, a_host_that_0303184_knew_to_be_off_stays_off) {
        State s = { .ring_node = 1, .history.ring = 0x1234 };
        const NodeHistory *h = &s.history.list[1];

        state_restore(GOLDEN_DIR "/state/outage", &s);
        cr_assert_eq(s.history.n, 2);
        cr_expect(s.history.quorate && s.history.changed_usec == 11);
        cr_expect(history_is_member(&s.history, 1) && !history_is_off(&s.history, 1));
        cr_expect(!history_is_member(&s.history, 2) && history_is_off(&s.history, 2));
        cr_expect(h->settled && !h->left_cleanly && h->n_old == 3 && h->old_sec == 4);
        cr_expect(h->left_usec == 5 && h->joined_ring == 6 && h->shutdown_ring == 7);
}

Test(state, the_state_of_another_ring_is_not_restored) {
        State s = { .ring_node = 1, .history.ring = 0x1235 };

        state_restore(GOLDEN_DIR "/state/outage", &s);
        cr_expect_eq(s.history.n, 0);
}
