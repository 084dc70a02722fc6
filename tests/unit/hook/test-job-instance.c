/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "hook.h"
#include "scratch.h"

#define UUID "00000000-0000-4000-8000-000000000001"

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_HOOK_RUN, ".");
}

TestSuite(job_instance, .init = set_up, .fini = scratch_tear_down);

/* As at a stop: QEMU has answered SIGTERM, so the state no longer shows whether the guest was running. */
#define STOPPING .state = "shutdown", .has_job = true, .complete = true

static const DomainStatus snapshot = { STOPPING, .job = "snapshot", .job_id = "1000" };
static const DomainStatus later_snapshot = { STOPPING, .job = "snapshot", .job_id = "2000" };
static const DomainStatus destroy = { STOPPING, .job = "none" };
static const DomainStatus migration = { STOPPING, .job = "migration out", .job_id = "3000" };

static StopKind stop_kind(const DomainStatus *s) {
        return job_instance_stop_kind(UUID, s);
}

static void start_paused(void) {
        cr_assert_eq(job_instance_prepare(UUID), 0);
        cr_assert_eq(job_instance_bind(UUID, &snapshot), 0);
}

Test(job_instance, the_qemu_of_a_snapshot_deletion_has_not_run_the_guest) {
        start_paused();
        cr_expect_eq(stop_kind(&snapshot), STOP_BEFORE_START);
}

Test(job_instance, nor_has_that_of_a_failed_revert) {
        cr_assert_eq(job_instance_prepare(UUID), 0);
        cr_expect_eq(stop_kind(&snapshot), STOP_BEFORE_START);
}

Test(job_instance, a_reverted_guest_stops_like_any_other) {
        start_paused();
        cr_expect_eq(stop_kind(&destroy), STOP_HERE);
        cr_expect_eq(stop_kind(&later_snapshot), STOP_HERE);
        cr_expect_eq(stop_kind(&migration), STOP_MIGRATED);
}

Test(job_instance, so_does_a_booted_guest_during_a_snapshot) {
        cr_assert_eq(job_instance_prepare(UUID), 0);
        job_instance_forget(UUID);
        cr_assert_eq(job_instance_abandon(UUID, &snapshot), 0);
        cr_expect_eq(stop_kind(&snapshot), STOP_HERE);
}

Test(job_instance, an_interrupted_job_leaves_a_qemu_that_is_not_known_to_run_the_guest) {
        start_paused();
        cr_assert_eq(job_instance_abandon(UUID, &later_snapshot), 0);
        cr_expect_eq(stop_kind(&destroy), STOP_HERE);
        cr_assert_eq(job_instance_abandon(UUID, &snapshot), 0);
        cr_expect_eq(stop_kind(&destroy), STOP_BEFORE_START);
        cr_expect_eq(stop_kind(&migration), STOP_MIGRATED);
        cr_assert_eq(job_instance_prepare(UUID), 0);
        cr_expect_eq(stop_kind(&destroy), STOP_HERE, "the next instance");
}

Test(job_instance, an_unreadable_file_keeps_the_markers) {
        scratch_mkdir("job-" UUID);
        cr_expect_eq(stop_kind(&snapshot), STOP_BEFORE_START);
}
