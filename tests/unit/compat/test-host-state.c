/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "golden.h"

#include "state-file.h"

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_OUTAGE, ".");
}

TestSuite(state, .init = set_up, .fini = scratch_tear_down);

Test(state, the_state_of_another_ring_is_not_restored) {
        State s = { .ring_node = 1, .history.ring = 0x1235 };

        golden_install("outage-3", "state");
        state_restore(&s);
        cr_expect_eq(s.history.n, 0);
}

Test(state, the_history_and_the_evidence_of_sbd_are_restored) {
        State s = { .ring_node = 1, .history.ring = 0x1234 };
        const NodeHistory *h = &s.history.list[1];

        golden_install("outage-3", "state");
        state_restore(&s);
        cr_assert_eq(s.history.n, 3);
        cr_expect(s.history.quorate && s.history.changed_usec == 11);
        cr_expect(history_is_member(&s.history, 1) && history_is_off(&s.history, 2) &&
                  s.history.list[2].left_cleanly);
        cr_expect(h->settled && !h->left_cleanly && h->n_old == 3 && h->old_sec == 4);
        cr_expect(h->left_usec == 5 && h->joined_ring == 6);
        cr_expect(s.sbd.states[0] == SBD_RUNNING && s.sbd.states[1] == SBD_LOST_RUNNING &&
                  s.sbd.states[2] == SBD_MISSED_ONCE);
}
