/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "fence-history.h"

#define SEC USEC_PER_SEC

static const uint32_t all[] = { 1, 2, 3 };

/* Three members, each with n_before earlier fence events. */
static FenceHistory all_members(uint32_t n_before) {
        FenceHistory o = {};

        history_set_members(&o, all, 3, true, 100 * SEC);
        for (uint32_t node = 1; node <= 3; node++)
                cr_assert_not(history_record_fence(
                        &o, &(FenceStatus){ .node = node, .n = n_before, .last_sec = n_before }, 101 * SEC));
        return o;
}

static bool record_fence(FenceHistory *o, FenceStatus f, uint64_t now_sec) {
        f.node = 3;
        return history_record_fence(o, &f, now_sec * SEC);
}

Test(fence_history, a_host_that_is_fenced_after_it_has_left_is_off_until_it_is_back) {
        FenceHistory o = all_members(0);

        history_set_members(&o, all, 2, true, 200 * SEC);
        cr_expect(history_needs_poll(&o));
        cr_expect_not(record_fence(&o, (FenceStatus){}, 201), "no fence event");
        cr_expect_not(record_fence(&o, (FenceStatus){ .pending = true }, 202), "it is being fenced");
        cr_expect_not(
                record_fence(&o, (FenceStatus){ .n = 1, .last_sec = 1000 }, 203), "it may run all the same");
        cr_expect_not(history_is_off(&o, 3));
        cr_expect(record_fence(&o, (FenceStatus){ .off = true, .n = 1, .last_sec = 1000 }, 204));
        cr_expect(history_is_off(&o, 3));
        cr_expect_not(history_needs_poll(&o));

        history_set_members(&o, all, 3, true, 300 * SEC);
        cr_expect_not(history_is_off(&o, 3));
        cr_expect(history_is_member(&o, 3));
}

Test(fence_history, an_old_fence_event_does_not_count) {
        FenceHistory o = all_members(2);

        history_set_members(&o, all, 2, true, 200 * SEC);
        cr_expect_not(record_fence(&o, (FenceStatus){ .off = true, .n = 2, .last_sec = 2 }, 201));
        cr_expect(record_fence(&o, (FenceStatus){ .off = true, .n = 3, .last_sec = 2 }, 202),
                "one more within a second");
}

Test(fence_history, a_fence_reported_after_the_rejoin_does_not_count) {
        FenceHistory o = all_members(0);

        history_set_members(&o, all, 2, true, 200 * SEC);
        cr_expect_not(record_fence(&o, (FenceStatus){ .pending = true }, 201));
        history_set_members(&o, all, 3, true, 210 * SEC);
        cr_expect_not(record_fence(&o, (FenceStatus){ .pending = true }, 211));
        history_set_members(&o, all, 2, true, 220 * SEC);
        cr_expect_not(record_fence(&o, (FenceStatus){ .off = true, .n = 1, .last_sec = 1000 }, 221));
        cr_expect_not(record_fence(&o, (FenceStatus){ .off = true, .n = 1, .last_sec = 1000 }, 222));
        cr_expect(record_fence(&o, (FenceStatus){ .off = true, .n = 2, .last_sec = 1010 }, 230),
                "the next one does");
}

Test(fence_history, a_node_that_stays_long_after_a_fence_was_not_powered_off) {
        FenceHistory o = all_members(0);
        const FenceStatus f = { .off = true, .n = 1, .last_sec = 1000, .ago_usec = 40 * SEC };

        history_set_members(&o, all, 2, true, 200 * SEC);
        cr_expect_not(record_fence(&o, f, 201));
        o = all_members(0);
        history_set_members(&o, all, 2, true, 200 * SEC);
        cr_expect(record_fence(&o, f, 215), "it may take a while before corosync notices");
}

Test(fence_history, without_quorum_no_node_is_off) {
        const FenceStatus f = { .off = true, .n = 1, .last_sec = 1000 };
        FenceHistory o = all_members(0);

        history_set_members(&o, all, 1, false, 200 * SEC);
        cr_expect_not(record_fence(&o, f, 201));
        cr_expect_not(history_needs_poll(&o));
        history_set_members(&o, all, 2, true, 210 * SEC);
        cr_expect_not(record_fence(&o, f, 211), "it may have been back, and left again");
        history_set_members(&o, all, 1, true, 220 * SEC);
        cr_expect(record_fence(&o, (FenceStatus){ .off = true, .n = 2, .last_sec = 1010 }, 221));
        history_set_members(&o, all, 1, false, 230 * SEC);
        cr_expect_not(history_is_off(&o, 3));
}

Test(fence_history, a_host_that_was_never_seen_can_be_off) {
        FenceHistory o = {};

        history_set_members(&o, all, 2, true, 100 * SEC);
        cr_expect_not(record_fence(&o, (FenceStatus){ .off = true, .n = 1, .last_sec = 10 }, 101),
                "the event may be old");
        cr_expect(record_fence(&o, (FenceStatus){ .off = true, .n = 2, .last_sec = 20 }, 110));
}

Test(fence_history, an_event_is_evaluated_once) {
        FenceHistory o = all_members(0);

        history_set_members(&o, all, 2, true, 200 * SEC);
        cr_expect_not(record_fence(
                &o, (FenceStatus){ .off = true, .n = 1, .last_sec = 1000, .rejection = "null" }, 201));
        cr_expect_not(record_fence(&o, (FenceStatus){ .off = true, .n = 1, .last_sec = 1000 }, 202),
                "the device was deleted");
        cr_expect(record_fence(&o,
                (FenceStatus){ .off = true, .n = 2, .last_sec = 1005, .manual = true, .rejection = "null" },
                205));
        (void) record_fence(&o, (FenceStatus){ .rejection = "null" }, 206);
        cr_expect(history_is_off(&o, 3), "although the history was cleaned up");
}

Test(fence_history, startup_fencing_by_this_node_counts_at_the_first_poll) {
        for (uint64_t ago = 5; ago <= 15; ago += 10) {
                FenceHistory o = {};

                history_set_members(&o, all, 2, true, 100 * SEC);
                cr_expect_eq(record_fence(&o,
                                     (FenceStatus){ .off = true,
                                             .n = 1,
                                             .last_sec = 10,
                                             .ago_usec = ago * SEC,
                                             .requested_here = true },
                                     110),
                        ago < 10);
        }
}

Test(fence_history, a_node_can_rejoin_before_its_absence_is_seen) {
        FenceHistory o = all_members(0);

        history_record_joins(&o, &all[2], 1);
        history_set_members(&o, all, 3, true, 110 * SEC);
        cr_expect(history_is_member(&o, 3));
        history_set_members(&o, all, 2, true, 120 * SEC);
        cr_expect_not(record_fence(&o, (FenceStatus){ .off = true, .n = 1, .last_sec = 1000 }, 121),
                "the event may precede its return");
}

Test(fence_history, the_number_of_nodes_is_limited) {
        uint32_t many[HISTORY_NODES_MAX + 1];
        FenceHistory o = {};

        for (uint32_t i = 0; i < ELEMENTSOF(many); i++)
                many[i] = i + 1;
        history_set_members(&o, many, ELEMENTSOF(many), true, SEC);
        cr_expect_eq(o.n, HISTORY_NODES_MAX);
        cr_expect(history_is_member(&o, HISTORY_NODES_MAX));
        cr_expect_not(history_is_off(&o, HISTORY_NODES_MAX + 1));
        cr_expect_not(history_record_fence(
                &o, &(FenceStatus){ .node = HISTORY_NODES_MAX + 1, .off = true, .n = 1 }, SEC));
}
