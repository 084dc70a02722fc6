/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/migration-state.h"

#include "scratch.h"

#define WEB1 "00000000-0000-4000-8000-000000000001"
#define WEB2 "00000000-0000-4000-8000-000000000002"

TestSuite(stale_marker, .init = scratch_set_up, .fini = scratch_tear_down, .timeout = 60);

Test(stale_marker, applies_to_the_current_marker_only) {
        char state[64], run[64], directory[64];
        const MarkerPaths p = { state, run, "/nonexistent" };

        (void) snprintf(state, sizeof(state), "%s", scratch_path("state"));
        (void) snprintf(run, sizeof(run), "%s", scratch_path("run"));
        (void) snprintf(directory, sizeof(directory), "%s", scratch_path("refuted"));
        stale_marker_record(directory, &p, WEB1);
        cr_expect_not(stale_marker_is_recorded(directory, &p, WEB1), "there is no marker");

        cr_assert_eq(migration_marker_write(&p, WEB1, MARKER_OTHER_HOST, "It left."), 0);
        cr_assert_eq(migration_marker_write(&p, WEB2, MARKER_OTHER_HOST, "It left."), 0);
        cr_expect_not(stale_marker_is_recorded(directory, &p, WEB1));
        stale_marker_record(directory, &p, WEB1);
        cr_expect(stale_marker_is_recorded(directory, &p, WEB1));
        cr_expect_not(stale_marker_is_recorded(directory, &p, WEB2));

        cr_assert_eq(migration_marker_remove(&p, WEB1, MARKER_OTHER_HOST), 0);
        cr_expect_not(stale_marker_is_recorded(directory, &p, WEB1));
        /* File timestamps are coarse: two markers written within one tick have the same stamp. */
        uint64_t ticks = 0;
        char before[MARKER_STAMP_SIZE], now[MARKER_STAMP_SIZE];
        cr_assert_eq(migration_marker_write(&p, WEB1, MARKER_OTHER_HOST, "It left again."), 0);
        cr_assert_eq(migration_marker_stamp(&p, WEB1, before), 0);
        do {
                cr_assert_eq(migration_marker_write(&p, WEB1, MARKER_OTHER_HOST, "It left again."), 0);
                cr_assert_eq(migration_marker_stamp(&p, WEB1, now), 0);
                cr_assert_lt(++ticks, 10000000);
        } while (strcmp(before, now) == 0);
        cr_expect_not(stale_marker_is_recorded(directory, &p, WEB1));
}
