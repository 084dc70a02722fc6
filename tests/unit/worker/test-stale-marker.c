/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/migration-state.h"

#include "scratch.h"

#define WEB1 "00000000-0000-4000-8000-000000000001"
#define WEB2 "00000000-0000-4000-8000-000000000002"

static void set_up(void) {
        scratch_set_up();
        scratch_relocate_state();
}

TestSuite(stale_marker, .init = set_up, .fini = scratch_tear_down, .timeout = 60);

Test(stale_marker, applies_to_the_current_marker_only) {
        stale_marker_record(WEB1);
        cr_expect_not(stale_marker_is_recorded(WEB1), "there is no marker");

        cr_assert_eq(migration_marker_write(WEB1, MARKER_OTHER_HOST, "It left."), 0);
        cr_assert_eq(migration_marker_write(WEB2, MARKER_OTHER_HOST, "It left."), 0);
        cr_expect_not(stale_marker_is_recorded(WEB1));
        stale_marker_record(WEB1);
        cr_expect(stale_marker_is_recorded(WEB1));
        cr_expect_not(stale_marker_is_recorded(WEB2));

        cr_assert_eq(migration_marker_remove(WEB1, MARKER_OTHER_HOST), 0);
        cr_expect_not(stale_marker_is_recorded(WEB1));
        /* File timestamps are coarse: two markers written within one tick have the same stamp. */
        uint64_t ticks = 0;
        char before[MARKER_STAMP_SIZE], now[MARKER_STAMP_SIZE];
        cr_assert_eq(migration_marker_write(WEB1, MARKER_OTHER_HOST, "It left again."), 0);
        cr_assert_eq(migration_marker_stamp(WEB1, before), 0);
        do {
                cr_assert_eq(migration_marker_write(WEB1, MARKER_OTHER_HOST, "It left again."), 0);
                cr_assert_eq(migration_marker_stamp(WEB1, now), 0);
                cr_assert_lt(++ticks, 10000000);
        } while (strcmp(before, now) == 0);
        cr_expect_not(stale_marker_is_recorded(WEB1));
}
