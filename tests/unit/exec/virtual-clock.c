/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Replaces clock_gettime() of libc, for libsystemd too, and sd_event_run(). */

#include "virtual-clock.h"

#include "basic/base.h"

#include <dlfcn.h>
#include <poll.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <systemd/sd-event.h>

/* Lets timers expire beside an event source that is always pending. */
#define ITERATION_USEC 50
#define IDLE_STEP_MSEC 2
/* The clock is ahead of the kernel's, so that no timerfd expires. */
#define AHEAD_USEC (3600 * USEC_PER_SEC)

static thread_local uint64_t virtual_usec; /* 0: the clock is real */

__attribute__((visibility("default"))) int clock_gettime(clockid_t clock_id, struct timespec *tp) {
        if (virtual_usec == 0 || (clock_id != CLOCK_MONOTONIC && clock_id != CLOCK_BOOTTIME))
                return (int) syscall(SYS_clock_gettime, clock_id, tp);
        virtual_usec++; /* the order of peer messages depends on it */
        *tp = (struct timespec){ (time_t) (virtual_usec / USEC_PER_SEC),
                (long) (virtual_usec % USEC_PER_SEC * 1000) };
        return 0;
}

void virtual_clock_start(void) {
        if (virtual_usec == 0)
                virtual_usec = now_boottime() + AHEAD_USEC;
}

static bool has_child(void) {
        return waitid(P_ALL, 0, &(siginfo_t){}, WEXITED | WNOHANG | WNOWAIT) >= 0;
}

int sd_event_run(sd_event *e, uint64_t usec) {
        static typeof(sd_event_run) *run;
        uint64_t begin_usec = virtual_usec;

        if (!run)
                run = (typeof(run)) dlsym(RTLD_NEXT, "sd_event_run");
        if (virtual_usec == 0)
                return run(e, usec);
        for (;;) {
                virtual_usec += ITERATION_USEC;
                int r = run(e, 0);
                if (r != 0 || virtual_usec - begin_usec >= usec)
                        return r;
                struct pollfd events = { sd_event_get_fd(e), POLLIN };
                if (!has_child() || poll(&events, 1, IDLE_STEP_MSEC) == 0)
                        virtual_usec += IDLE_STEP_MSEC * USEC_PER_MSEC;
        }
}
