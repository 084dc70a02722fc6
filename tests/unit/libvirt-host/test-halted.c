/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The scratch directory stands in for /proc. */

#include "qemu/halted.h"
#include "qemu/procfs.h"
#include "state/files.h"

#include "scratch.h"

#include <signal.h>

enum { PID = 70, STARTED = 900 };
enum { EXITING = 0x4, SIGNALED = 0x400, ORDINARY = 0x400140 }; /* the kernel's PF_ flags */

typedef struct Thread {
        char state;
        unsigned flags;
        int signal; /* pending */
} Thread;

static const Thread zombie = { 'Z', EXITING | SIGNALED }, closing = { 'D', EXITING | SIGNALED },
                    sleeping = { 'S' };

static void set_up(void) {
        scratch_set_up();
        scratch_mkdir("helpers");
        scratch_relocate(DIR_HELPERS, "helpers");
}

TestSuite(halted, .init = set_up, .fini = scratch_tear_down);

static void write_stat(const char *directory, pid_t id, Thread thread, unsigned started) {
        char path[64], line[256];

        (void) mkdir(scratch_path(directory), 0700);
        (void) snprintf(path, sizeof(path), "%s/stat", directory);
        (void) snprintf(line, sizeof(line),
                "%d (CPU 0/KVM) %c 1 69 69 0 -1 %u 4 0 0 0 8 3 0 0 20 0 2 0 %u 1433600 351 18446744073709551615 1 1 0 0 0 %lu 268444224 4096 16451 0 0 0 17 1 0 0 0 0 0\n",
                (int) id, thread.state, ORDINARY | thread.flags, started,
                thread.signal ? 1UL << (thread.signal - 1) : 0);
        scratch_write_text(path, line);
}

static void make_process(Thread first, Thread second, unsigned started) {
        write_stat("70", PID, first, started);
        (void) mkdir(scratch_path("70/task"), 0700);
        write_stat("70/task/70", PID, first, started);
        write_stat("70/task/71", PID + 1, second, started);
}

static bool is_doomed(void) {
        _cleanup_close_ int proc = open(scratch, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        ProcessStat stat = {};

        cr_assert_eq(process_stat(proc, PID, &stat), 0);
        return process_is_doomed(proc, PID, &stat);
}

Test(halted, a_process_is_doomed_only_if_none_of_its_threads_can_leave_the_kernel) {
        static const struct {
                Thread thread;
                bool is_doomed;
        } rows[] = {
                { { 'D', EXITING }, true },
                { { 'R', EXITING }, true },
                { { 'D', SIGNALED }, true },
                { { 'D', .signal = SIGKILL }, true },
                { { 'R', .signal = SIGKILL }, false }, /* it may still be in the guest */
                { { 'D', .signal = SIGTERM }, false },
                { { 'D', .signal = SIGFPE }, false },
                { { 'D', .signal = SIGUSR1 }, false },
                { { 'D' }, false },
                { { 'T' }, false },
                { { 'S' }, false },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                make_process(zombie, rows[i].thread, STARTED);
                cr_expect_eq(is_doomed(), rows[i].is_doomed, "row %zu as the second thread", i);
                make_process(rows[i].thread, closing, STARTED);
                cr_expect_eq(is_doomed(), rows[i].is_doomed, "row %zu as the first thread", i);
        }
}

Test(halted, a_thread_that_has_gone_since_the_listing_cannot_run) {
        make_process(zombie, closing, STARTED);
        scratch_mkdir("70/task/72");
        cr_expect(is_doomed());
}

Test(halted, threads_that_cannot_be_examined_may_run) {
        make_process(zombie, closing, STARTED);
        scratch_write_text("70/task/71/stat", "71 (CPU 0/KVM");
        cr_expect_not(is_doomed());
        scratch_remove(strdupa(scratch_path("70/task")));
        cr_expect_not(is_doomed());
}

Test(halted, a_qemu_is_halted_only_if_it_was_noted_and_is_doomed) {
        make_process(zombie, closing, STARTED);
        cr_expect_not(qemu_is_halted(scratch, PID));
        cr_assert_eq(qemu_may_halt(scratch, PID), 0);
        cr_assert_eq(qemu_may_halt(scratch, PID), 0);
        cr_expect(qemu_is_halted(scratch, PID));
        make_process(zombie, sleeping, STARTED);
        cr_expect_not(qemu_is_halted(scratch, PID));
}

Test(halted, a_note_does_not_pass_to_a_later_process_with_that_pid) {
        make_process(sleeping, sleeping, STARTED);
        cr_assert_eq(qemu_may_halt(scratch, PID), 0);
        make_process(zombie, closing, STARTED + 1);
        cr_expect_not(qemu_is_halted(scratch, PID));
}

static unsigned count_notes(void) {
        _cleanup_listing_ StateListing listing = state_list(DIR_MAY_HALT);
        unsigned n = 0;

        while (state_next(&listing))
                n++;
        return n;
}

Test(halted, a_qemu_that_has_exited_is_neither_noted_nor_halted) {
        cr_expect_eq(qemu_may_halt(scratch, PID), 0);
        cr_expect_eq(count_notes(), 0);
        cr_expect_not(qemu_is_halted(scratch, PID));
}

Test(halted, a_new_note_removes_only_those_of_exited_processes) {
        make_process(zombie, closing, STARTED);
        write_stat("80", 80, sleeping, STARTED);
        write_stat("90", 90, sleeping, STARTED);
        cr_assert(qemu_may_halt(scratch, PID) == 0 && qemu_may_halt(scratch, 80) == 0);
        scratch_remove(strdupa(scratch_path("80")));
        cr_assert_eq(qemu_may_halt(scratch, 90), 0);
        cr_expect_eq(count_notes(), 2);
        cr_expect(qemu_is_halted(scratch, PID));
}

Test(halted, a_note_that_cannot_be_written_is_an_error) {
        make_process(zombie, closing, STARTED);
        scratch_write_text("helpers/may-halt", "not a directory");
        cr_expect_lt(qemu_may_halt(scratch, PID), 0);
        cr_expect_not(qemu_is_halted(scratch, PID));
}
