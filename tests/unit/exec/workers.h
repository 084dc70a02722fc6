/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds and ends the fake workers, which are the children of the test. */

#include <criterion/criterion.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>

#include "basic/file-io.h"
#include "scratch.h"

/* The PIDs of those that have not been reaped, or "". Valid until the next call. */
static inline char *list_workers(void) {
        static char pids[4096];
        ssize_t n = read_file_string(AT_FDCWD, "/proc/thread-self/children", 0, pids, sizeof(pids));

        cr_assert(n >= 0 && (size_t) n < sizeof(pids) - 1);
        return pids;
}

/* Returns their number when they are dead. They are left for the event loop to reap. */
static inline unsigned kill_workers(void) {
        char *p = list_workers();
        unsigned n = 0;
        siginfo_t si;

        for (long pid; (pid = strtol(p, &p, 10)) > 0; n++) {
                cr_assert_eq(kill((pid_t) pid, SIGKILL), 0);
                cr_assert_eq(waitid(P_PID, (id_t) pid, &si, WEXITED | WNOWAIT), 0);
        }
        return n;
}

/* A worker that has yet to read its job would create files there during the removal. */
static inline void remove_directory_of_workers(const char *path) {
        (void) kill_workers();
        scratch_remove(path);
}
