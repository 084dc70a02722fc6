/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A host is often upgraded during its maintenance, whose record must outlast that. */

#include "golden.h"

#include "gate/maintenance.h"

TestSuite(maintenance, .init = set_up_exec_state, .fini = scratch_tear_down);

Test(maintenance, its_record_keeps_the_stage_the_time_and_the_user) {
        static const struct {
                const char *file;
                Maintenance want;
        } rows[] = {
                { "maintenance/announced", { MAINTENANCE_ANNOUNCED, 900 * USEC_PER_SEC } },
                { "maintenance/acknowledged", { MAINTENANCE_ACKNOWLEDGED, 900 * USEC_PER_SEC, "alice" } },
                { "maintenance/undated", { MAINTENANCE_ACKNOWLEDGED } },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                const Maintenance *want = &rows[i].want;

                golden_install(rows[i].file, "maintenance");
                const Maintenance m = maintenance_load(DIR_EXEC_STATE);
                cr_expect(m.stage == want->stage && m.since_usec == want->since_usec, "%s", rows[i].file);
                cr_expect_str_eq(m.user, want->user, "%s", rows[i].file);

                cr_assert_eq(unlink(scratch_path("maintenance")), 0);
                cr_assert_eq(maintenance_store(DIR_EXEC_STATE, want), 0);
                golden_expect_file(rows[i].file, scratch_path("maintenance"));
        }
}
