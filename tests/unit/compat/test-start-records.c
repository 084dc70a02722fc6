/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The records, reports and leases of starts keep their meaning. */

#include "gate-files.h"
#include "golden-tree.h"

static const InstalledPath installed_paths[] = { { DIR_DROPPED }, { DIR_STARTED }, { DIR_STARTED_RUN },
        { DIR_WATCHED }, { DIR_KILLED }, { DIR_ABORTED }, { DIR_HELPERS } };

#define SEC(n) ((n) *USEC_PER_SEC)
#define REASON "Größe: a reason. And a second sentence."

/* The ID and the time of acceptance */
#define TIMES SEC(998), SEC(999)

static const HeldStart requested[] = {
        { HELD_RESTART, SAMPLE_UUID(3), "my vm", TIMES, PERMIT_NONE, 0, SEC(1001) },
        { HELD_RESTART, SAMPLE_UUID(4), "web4", TIMES, PERMIT_LOCK, SEC(1010) },
        { HELD_RESTART, SAMPLE_UUID(5), "web5", TIMES, PERMIT_KILL, SEC(1003) },
        { HELD_RESTART, SAMPLE_UUID(6), "web6", TIMES, PERMIT_DISKS, UINT64_MAX },
        { HELD_RESTART, SAMPLE_UUID(7), "web7", TIMES, PERMIT_ONLY_HOST, UINT64_MAX },
        { HELD_RESTART, SAMPLE_UUID(8), "web8", TIMES, PERMIT_DISKS, SEC(1010), SEC(1001), true },
        { HELD_ON, SAMPLE_UUID(9), "web9", TIMES, PERMIT_NONE },
        { HELD_ON, SAMPLE_UUID(a), "web10", TIMES, PERMIT_LOCK, SEC(1010) },
        { HELD_ON, SAMPLE_UUID(b), "web11", TIMES, PERMIT_KILL, SEC(1003) },
        { HELD_ON, SAMPLE_UUID(c), "web12", TIMES, PERMIT_DISKS, UINT64_MAX, 0, true },
        { HELD_ON, SAMPLE_UUID(d), "web13", TIMES, PERMIT_ONLY_HOST, UINT64_MAX },
};

static const HeldStart dropped_samples[] = {
        { HELD_ONCE, SAMPLE_UUID(2), "web2", TIMES },
        { HELD_RESTART, SAMPLE_UUID(5), "my vm", TIMES, PERMIT_KILL, SEC(1003) },
        { HELD_RESTART, SAMPLE_UUID(6), "web6", TIMES, PERMIT_DISKS, UINT64_MAX, 0, true },
        { HELD_ON, SAMPLE_UUID(9), "web9", TIMES },
};

#define WAITS(name)                                               \
#name, {                                                  \
                SEC(998), START_STAGE_WAITING, START_CAUSE_##name \
        }
#define ENDS(name)                                                \
#name, {                                                  \
                SEC(998), START_STAGE_DROPPED, START_CAUSE_##name \
        }

/* All are about requested[0]. */
typedef struct ReportSample {
        const char *file;
        StartProgress progress;
} ReportSample;

static const ReportSample reports[] = {
        { "attempting", { SEC(998), START_STAGE_ATTEMPTING, START_CAUSE_IN_PROGRESS, 1, SEC(999), true } },
        { "done", { SEC(998), START_STAGE_DONE, START_CAUSE_NONE, 3, SEC(999), .pid = 4712 } },
        { WAITS(TOO_EARLY) },
        { WAITS(NO_LIBVIRT) },
        { WAITS(CLEANUP) },
        { WAITS(HOOK_RUNS) },
        { WAITS(RESUMING) },
        { WAITS(NO_QEMU) },
        { WAITS(INTERRUPTED) },
        { WAITS(GATE_CLOSED) },
        { WAITS(IMAGE_STAYS) },
        { WAITS(IMAGE_IN_DOUBT) },
        { WAITS(MAY_BE_OFF) },
        { WAITS(LOCKED) },
        { WAITS(PEERS) },
        { ENDS(ELSEWHERE) },
        { ENDS(SEEN_ELSEWHERE) },
        { ENDS(NO_AUTOSTART) },
        { ENDS(UNDEFINED) },
        { ENDS(REPLACED) },
        { ENDS(TOO_LATE) },
        { ENDS(EDITED) },
        { ENDS(DISCONNECTED) },
        { ENDS(DEPARTED) },
        { ENDS(DEFINITION_LOST) },
        { "retrying", { SEC(998), START_STAGE_WAITING, START_CAUSE_FAILED, 2, SEC(999), false, SEC(1002),
                              .refused_usec = SEC(997) } },
        { ENDS(REQUEST_ENDED) },
        { ENDS(NOT_ONLY_HOST) },
        { ENDS(REFUSED) },
        { ENDS(KILLED) },
};

/* What the starter has made of the starts of the same domains in requested[], once they had succeeded. */
#define STANDBY_TIMES SEC(SAMPLE_CLOCK_SEC), SEC(999)

static const HeldStart standby_samples[] = {
        { HELD_RESTART, SAMPLE_UUID(4), "web4", STANDBY_TIMES, PERMIT_LOCK, SEC(SAMPLE_CLOCK_SEC) },
        { HELD_RESTART, SAMPLE_UUID(5), "web5", STANDBY_TIMES, PERMIT_KILL, SEC(SAMPLE_CLOCK_SEC) },
        { HELD_RESTART, SAMPLE_UUID(7), "web7", STANDBY_TIMES, PERMIT_ONLY_HOST, UINT64_MAX },
        { HELD_RESTART, SAMPLE_UUID(c), "web12", STANDBY_TIMES, PERMIT_DISKS, UINT64_MAX, 0, true },
};

TestSuite(starts, .init = set_up, .fini = scratch_tear_down);

static void expect_record(const HeldStart *held, const HeldStart *want) {
        cr_expect_str_eq(held->uuid, want->uuid);
        cr_expect_str_eq(held->name, want->name);
        cr_expect(held->kind == want->kind && held->is_transient == want->is_transient, "%s", want->name);
        cr_expect(held->id == want->id && held->accepted_usec == want->accepted_usec, "%s", want->name);
        cr_expect(held->permit == want->permit && held->permit_end_usec == want->permit_end_usec, "%s",
                want->name);
        cr_expect_eq(held->not_before_usec, want->not_before_usec, "%s", want->name);
}

static void count_record(const HeldStart *held, void *userdata) {
        ++*(size_t *) userdata;
}

static size_t count_records(void) {
        size_t n = 0;

        held_each(count_record, &n);
        return n;
}

typedef struct DroppedList {
        DroppedStart list[ELEMENTSOF(dropped_samples)];
        size_t n;
} DroppedList;

static void add_dropped(const DroppedStart *dropped, void *userdata) {
        DroppedList *all = userdata;

        cr_assert_lt(all->n, ELEMENTSOF(all->list));
        all->list[all->n++] = *dropped;
}

static DroppedList list_dropped(void) {
        DroppedList all = {};

        dropped_each(add_dropped, &all);
        return all;
}

Test(starts, the_files_keep_their_names) {
        golden_expect_paths("paths/starts", installed_paths, ELEMENTSOF(installed_paths));
}

Test(starts, every_kind_and_permit_is_read) {
        golden_install_tree("start-records/held", ".");
        cr_expect_eq(count_records(), ELEMENTSOF(requested) + 2);
        for (size_t i = 0; i < ELEMENTSOF(requested); i++) {
                const HeldStart held = held_read(requested[i].uuid);

                expect_record(&held, &requested[i]);
        }
        golden_set_time("hook-run/held/" SAMPLE_UUID(1), 900);
        golden_set_time("hook-run/held/" SAMPLE_UUID(2), 910);
        const HeldStart autostart = held_read(SAMPLE_UUID(1)), once = held_read(SAMPLE_UUID(2));
        expect_record(
                &autostart, &(HeldStart){ HELD_AUTOSTART, SAMPLE_UUID(1), "web1", SEC(900), SEC(900) });
        expect_record(&once, &(HeldStart){ HELD_ONCE, SAMPLE_UUID(2), "web2", SEC(910), SEC(910) });
}

Test(starts, the_restarts_survive_a_boot_without_the_times_of_the_last_one) {
        golden_install_tree("start-records/held/hook-lib", "hook-lib");
        cr_expect_eq(held_read(SAMPLE_UUID(1)).kind, HELD_NONE);
        cr_expect_eq(held_read(SAMPLE_UUID(2)).kind, HELD_ONCE);
        for (size_t i = 0; i < ELEMENTSOF(requested); i++) {
                HeldStart want = requested[i], held = held_read(want.uuid);

                want.not_before_usec = 0;
                if (want.permit_end_usec != UINT64_MAX)
                        want.permit_end_usec = 0;
                if (want.kind == HELD_RESTART)
                        expect_record(&held, &want);
                else
                        cr_expect_eq(held.kind, HELD_NONE, "%s", want.name);
        }
}

Test(starts, every_record_can_be_cancelled) {
        golden_install_tree("start-records/held", ".");
        for (size_t i = 0; i < ELEMENTSOF(requested); i++) {
                cr_assert_eq(held_remove(requested[i].uuid), 0);
                cr_expect_eq(count_records(), ELEMENTSOF(requested) + 1 - i, "%s", requested[i].name);
        }
}

Test(starts, a_report_keeps_its_stage_its_cause_and_its_times) {
        scratch_mkdir(HOOK_RUN_DIR "/waiting");
        for (size_t i = 0; i < ELEMENTSOF(reports); i++) {
                const char *file = reports[i].file;

                golden_install(
                        golden_join("start-reports", file).text, HOOK_RUN_DIR "/waiting/" SAMPLE_UUID(3));
                const HeldReport report = held_report_read(&requested[0]);
                const StartProgress *p = &report.progress, *want = &reports[i].progress;
                cr_expect(p->stage == want->stage && p->cause == want->cause, "%s", file);
                cr_expect(p->n_attempts == want->n_attempts && p->attempt_usec == want->attempt_usec &&
                                  p->is_unanswered == want->is_unanswered &&
                                  p->retry_usec == want->retry_usec && p->pid == want->pid,
                        "%s", file);
                cr_expect_eq(p->refused_usec, want->refused_usec, "%s", file);
                cr_expect_str_eq(report.reason, REASON, "%s", file);
                cr_expect_eq(held_last_progress(SAMPLE_UUID(3)).id, want->id, "%s", file);
        }
}

Test(starts, a_standby_record_is_a_start_only_once_it_is_activated) {
        golden_install_tree("start-records/standby", GATE_HELD_DIR);
        for (size_t i = 0; i < ELEMENTSOF(standby_samples); i++) {
                const HeldStart *want = &standby_samples[i];

                cr_expect_eq(count_records(), i, "%s", want->name);
                cr_expect(standby_exists(want->uuid) && !held_exists(want->uuid), "%s", want->name);
                cr_assert_eq(standby_activate(want->uuid), 0, "%s", want->name);
                const HeldStart held = held_read(want->uuid);
                expect_record(&held, want);
        }
}

Test(starts, a_standby_record_can_be_cancelled) {
        golden_install_tree("start-records/standby", GATE_HELD_DIR);
        for (size_t i = 0; i < ELEMENTSOF(standby_samples); i++)
                cr_assert_eq(held_cancel(standby_samples[i].uuid), 0);
        cr_expect_eq(rmdir(GATE_HELD_DIR), 0, "no file is left");
}

Test(starts, a_lease_has_an_expiry_or_none) {
        golden_install_tree("leases/by-domain", GATE_LEASE_DIR);
        const StartLease limited = start_lease_read(DIR_LEASES, SAMPLE_UUID(5)),
                         unlimited = start_lease_read(DIR_LEASES, SAMPLE_UUID(6));

        cr_expect(limited.exists && limited.expiry_usec == SEC(1003) && !limited.is_held);
        cr_expect(unlimited.exists && unlimited.expiry_usec == 0 && !unlimited.is_held);
        cr_expect_not(start_lease_read(DIR_LEASES, SAMPLE_UUID(7)).exists);
}

Test(starts, a_dropped_start_keeps_its_record_and_reason_until_it_is_cancelled) {
        golden_install_tree("start-records/dropped", GATE_DROPPED_DIR);
        const DroppedList all = list_dropped();

        cr_assert_eq(all.n, ELEMENTSOF(dropped_samples));
        cr_expect_eq(count_records(), 0);
        for (size_t i = 0; i < all.n; i++) {
                const DroppedStart *dropped = all.list;

                while (dropped < all.list + all.n - 1 && !streq(dropped->held.uuid, dropped_samples[i].uuid))
                        dropped++;
                expect_record(&dropped->held, &dropped_samples[i]);
                cr_expect_str_eq(dropped->reason, REASON);
                cr_assert_eq(held_remove(dropped->held.uuid), 0);
                cr_expect_eq(list_dropped().n, all.n - i - 1);
        }
}

/* The hash of "my vm" */
#define NAME_FILE "57b0dfde5f16f880.name"

Test(starts, the_last_start_is_found_by_uuid_and_by_name) {
        golden_install_tree("start-records/started", ".");
        cr_expect_eq(held_instance_age(SAMPLE_UUID(1), "other"), 0);
        cr_expect_eq(held_instance_age(SAMPLE_UUID(2), "my vm"), 0);
        cr_expect_eq(held_instance_age(SAMPLE_UUID(2), "other"), UINT64_MAX);
}

Test(starts, a_start_before_the_boot_is_at_least_as_old_as_that) {
        golden_install_tree("start-records/started/hook-lib", "hook-lib");
        golden_set_time(HOOK_STATE_DIR "/started/" SAMPLE_UUID(1), 900);
        golden_set_time(HOOK_STATE_DIR "/started/" NAME_FILE, 900);
        cr_expect_eq(held_instance_age(SAMPLE_UUID(1), "other"), SEC(SAMPLE_CLOCK_SEC));
        cr_expect_eq(held_instance_age(SAMPLE_UUID(2), "my vm"), SEC(SAMPLE_CLOCK_SEC));
}

Test(starts, those_of_the_installed_programs_are_read) {
        static const HeldStart rows[] = {
                { HELD_RESTART, SAMPLE_UUID(1), "web1", .permit = PERMIT_DISKS },
                { HELD_RESTART, SAMPLE_UUID(2), "web2", .permit = PERMIT_DISKS, .is_transient = true },
                { HELD_RESTART, SAMPLE_UUID(4), "web4", .permit = PERMIT_ONLY_HOST },
        };

        golden_install_tree("start-records/site-held", ".");
        cr_expect_eq(count_records(), ELEMENTSOF(rows));
        for (const HeldStart *want = rows; want < rows + ELEMENTSOF(rows); want++) {
                const HeldStart held = held_read(want->uuid);

                cr_expect_str_eq(held.name, want->name);
                cr_expect(held.kind == want->kind && held.permit == want->permit &&
                                  held.permit_end_usec == UINT64_MAX &&
                                  held.is_transient == want->is_transient,
                        "%s", want->name);
        }
        const DroppedList all = list_dropped();
        cr_assert_eq(all.n, 1);
        cr_expect_str_eq(all.list[0].held.name, "web3");
        cr_expect(all.list[0].held.permit == PERMIT_KILL && all.list[0].reason[0]);
}

Test(starts, the_standby_and_dropped_records_of_the_installed_programs_are_read) {
        golden_install_tree("start-records/site-dropped", ".");
        const DroppedList all = list_dropped();

        cr_assert_eq(all.n, 2);
        for (const DroppedStart *dropped = all.list; dropped < all.list + all.n; dropped++) {
                const StartProgress progress = held_report_read(&dropped->held).progress;
                bool is_shared = streq(dropped->held.name, "web2");

                cr_expect_str_eq(dropped->held.uuid, is_shared ? SAMPLE_UUID(2) : SAMPLE_UUID(3));
                cr_expect_eq(dropped->held.permit, is_shared ? PERMIT_KILL : PERMIT_DISKS);
                cr_expect_eq(progress.cause, is_shared ? START_CAUSE_REQUEST_ENDED : START_CAUSE_REFUSED);
                cr_expect(progress.stage == START_STAGE_DROPPED && progress.refused_usec > progress.id);
        }

        cr_expect_eq(count_records(), 0);
        cr_assert_eq(standby_activate(SAMPLE_UUID(1)), 0);
        const HeldStart held = held_read(SAMPLE_UUID(1));
        cr_expect_str_eq(held.name, "web1");
        cr_expect(held.kind == HELD_RESTART && held.permit == PERMIT_DISKS &&
                  held.permit_end_usec == UINT64_MAX);
}
