/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A stored pause of the power-off stays in force. */

#include "golden.h"

#include "ipc/host-command.h"
#include "peers/power/private.h"

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_ROOT_ACCEPTED, ".");
}

TestSuite(pause, .init = set_up, .fini = scratch_tear_down);

static uint64_t load(const char *vector) {
        golden_install(vector, POWER_PAUSE_NAME);
        return power_pause_load();
}

Test(pause, its_file_keeps_its_name) {
        static const InstalledPath path = { DIR_ROOT_ACCEPTED, POWER_PAUSE_NAME };

        golden_expect_paths("paths/pause", &path, 1);
}

Test(pause, it_keeps_its_end) {
        cr_expect_eq(load("pause/30min"), (SAMPLE_CLOCK_SEC + 30 * 60) * USEC_PER_SEC);
}

Test(pause, one_that_was_ended_stays_ended) {
        cr_expect_eq(load("pause/ended"), 0);
}

/* Its end is decades after the time of the test. */
Test(pause, that_of_the_installed_program_is_read) {
        cr_expect_eq(load("pause/site"), SAMPLE_CLOCK_SEC * USEC_PER_SEC + POWER_PAUSE_MAX_USEC);
}
