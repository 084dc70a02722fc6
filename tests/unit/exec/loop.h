/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Runs an event loop in tests until a condition holds, with a timeout that only a hang reaches. */

#include <criterion/criterion.h>
#include <dirent.h>
#include <signal.h>
#include <systemd/sd-event.h>
#include <time.h>

#include "basic/base.h"

/* The loop reaps children, so SIGCHLD must be blocked. */
static inline sd_event *loop_new(void) {
        sd_event *e = NULL;
        sigset_t mask;

        sigemptyset(&mask);
        sigaddset(&mask, SIGCHLD);
        cr_assert_eq(sigprocmask(SIG_BLOCK, &mask, NULL), 0);
        cr_assert_geq(sd_event_new(&e), 0);
        return e;
}

static inline size_t n_open(void) {
        size_t n = 0;
        DIR *d = opendir("/proc/self/fd");

        while (readdir(d))
                n++;
        closedir(d);
        return n;
}

#define LOOP_LIMIT_USEC (30 * USEC_PER_SEC)

#define loop_until(event, condition)                                                                  \
        do {                                                                                          \
                uint64_t _end = now_monotonic() + LOOP_LIMIT_USEC;                                    \
                while (!(condition)) {                                                                \
                        cr_assert_lt(now_monotonic(), _end, "timed out waiting for: %s", #condition); \
                        cr_assert_geq(sd_event_run(event, 100 * USEC_PER_MSEC), 0);                   \
                }                                                                                     \
        } while (0)
