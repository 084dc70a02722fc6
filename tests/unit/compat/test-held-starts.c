/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Start records. Those that were stored without numbers are still made, and an "off" still cancels them. */

#include "gate-files.h"
#include "golden-tree.h"

#define REASON "libvirt does not answer."

static const HeldStart restart = { HELD_RESTART, SAMPLE_UUID(1), "my vm", 990, 991, PERMIT_LOCK, 992, 993,
        true };

TestSuite(held, .init = set_up, .fini = scratch_tear_down);

static bool is_same(const HeldStart *a, const HeldStart *b) {
        return a->kind == b->kind && streq(a->uuid, b->uuid) && streq(a->name, b->name) && a->id == b->id &&
               a->accepted_usec == b->accepted_usec && a->permit == b->permit &&
               a->permit_end_usec == b->permit_end_usec && a->not_before_usec == b->not_before_usec &&
               a->is_transient == b->is_transient;
}

Test(held, a_record_is_read_as_it_was_added) {
        cr_assert_eq(held_add(&restart), 0);
        const HeldStart held = held_read(restart.uuid);
        cr_expect(is_same(&held, &restart));
}

Test(held, a_boot_ends_a_permit_that_has_an_end) {
        HeldStart local = restart, want = restart;

        want.permit_end_usec = want.not_before_usec = 0;
        local.permit = PERMIT_DISKS;
        local.permit_end_usec = UINT64_MAX;
        COPY_STRING(local.uuid, SAMPLE_UUID(2));
        cr_assert(held_add(&restart) == 0 && held_store(&restart) == 0 && held_add(&local) == 0 &&
                  held_store(&local) == 0);
        cr_assert(state_remove(DIR_HELD, restart.uuid) == 0 && state_remove(DIR_HELD, local.uuid) == 0);
        const HeldStart held = held_read(restart.uuid);
        cr_expect(is_same(&held, &want));
        cr_expect_eq(held_read(local.uuid).permit_end_usec, UINT64_MAX);
}

Test(held, neither_the_report_nor_the_removal_of_a_record_applies_to_the_next) {
        HeldStart next = restart;

        next.id++;
        held_report_write(&restart,
                &(HeldReport){ { restart.id, START_STAGE_DONE, .n_attempts = 2, .pid = 77 }, "one\ntwo" });
        const HeldReport report = held_report_read(&restart);
        cr_expect(report.progress.stage == START_STAGE_DONE && report.progress.n_attempts == 2 &&
                  report.progress.pid == 77);
        cr_expect_str_eq(report.reason, "one");
        cr_expect_eq(held_report_read(&next).progress.stage, START_STAGE_WAITING);
        cr_assert(held_add(&next) == 0 && held_remove_exactly(&restart) == 0);
        cr_expect(held_exists(next.uuid));
        cr_assert_eq(held_remove_exactly(&next), 0);
        cr_expect_not(held_exists(next.uuid));
}

Test(held, a_damaged_record_has_no_permit) {
        static const char *const texts[] = { "restart web1\n3 1 1 3",
                "restart web1\n3 1 1 9 18446744073709551615 0 0",
                "restart web1\n0 1 1 3 18446744073709551615 0 0", "alone x restart web1",
                "restart web1\n\377" };

        for (size_t i = 0; i < ELEMENTSOF(texts); i++) {
                cr_assert_eq(state_write(DIR_HELD, SAMPLE_UUID(1), texts[i], 0), 0);
                const HeldStart held = held_read(SAMPLE_UUID(1));
                cr_expect(held.kind != HELD_NONE && held.id != 0 && held.permit == PERMIT_NONE, "%s",
                        texts[i]);
        }
}

Test(held, a_name_that_would_leave_a_directory_counts_as_unknown) {
        cr_assert_eq(state_write(DIR_HELD, SAMPLE_UUID(1), "restart ../../web2", 0), 0);
        cr_assert_eq(held_add_automatic(SAMPLE_UUID(2), "../web2", false), 0);
        const HeldStart record = held_read(SAMPLE_UUID(1)), automatic = held_read(SAMPLE_UUID(2));
        cr_expect(record.kind == HELD_RESTART && streq(record.name, ""));
        cr_expect(automatic.kind == HELD_AUTOSTART && streq(automatic.name, ""));
}

static void take_dropped(const DroppedStart *dropped, void *userdata) {
        *(DroppedStart *) userdata = *dropped;
}

Test(held, a_dropped_start_is_remembered_until_another_instance_runs) {
        DroppedStart dropped = {}, later = {};

        cr_assert_eq(dropped_add(&restart, REASON), 0);
        dropped_each(take_dropped, &dropped);
        cr_expect(is_same(&dropped.held, &restart) && streq(dropped.reason, REASON));
        held_note_instance(SAMPLE_UUID(2), restart.name, false, true);
        dropped_each(take_dropped, &later);
        cr_expect_eq(later.held.kind, HELD_NONE);
}

static void count(const HeldStart *held, void *userdata) {
        ++*(size_t *) userdata;
}

static size_t count_held(void) {
        size_t n = 0;

        held_each(count, &n);
        return n;
}

Test(held, only_the_single_start_and_the_stored_restart_survive_a_boot) {
        golden_install_tree("held-without-numbers", "hook-lib");
        cr_expect_eq(count_held(), 2);
        cr_expect_eq(held_read(SAMPLE_UUID(2)).kind, HELD_ONCE);
        const HeldStart held = held_read(SAMPLE_UUID(4));
        cr_expect(held.kind == HELD_RESTART && held.permit == PERMIT_NONE);
        cr_expect_str_eq(held.name, "web4");
}

Test(held, a_start_was_held_at_the_time_of_its_file) {
        golden_install_tree("held-without-numbers", "hook-lib");
        golden_set_time("hook-lib/held/" SAMPLE_UUID(4), 910);
        cr_expect_eq(held_read(SAMPLE_UUID(4)).accepted_usec, 910 * USEC_PER_SEC);
}

Test(held, a_stored_start_without_numbers_can_be_cancelled) {
        golden_install_tree("held-without-numbers", "hook-lib");
        cr_assert(held_remove(SAMPLE_UUID(2)) == 0 && held_remove(SAMPLE_UUID(4)) == 0);
        cr_expect_eq(count_held(), 0);
}
