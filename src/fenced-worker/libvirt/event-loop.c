/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "libvirt/event-loop.h"
#include "basic/wait.h"
#include "libvirt/call-limit.h"
#include "worker/job.h"

#include <libvirt/libvirt.h>

#define RESTART_USEC USEC_PER_SEC

typedef struct LoopWait {
        int readable; /* or negative errno */
        bool timed_out;
} LoopWait;

/* An error event alone must not be taken for a process exit. */
static void on_event(int watch, int fd, int events, void *userdata) {
        ((LoopWait *) userdata)->readable = events & ~VIR_EVENT_HANDLE_ERROR ? 1 : -EIO;
}

static void on_timeout(int timer, void *userdata) {
        ((LoopWait *) userdata)->timed_out = true;
}

int loop_init(void) {
        return virEventRegisterDefaultImpl() < 0 ? -EIO : 0;
}

int loop_wait(int fd, const bool *stop, uint64_t deadline_usec) {
        LoopWait wait = {};
        bool has_deadline = deadline_usec != UINT64_MAX;
        int timer =
                has_deadline ? virEventAddTimeout(msec_until(deadline_usec), on_timeout, &wait, NULL) : 0;
        int watch = fd >= 0 ? virEventAddHandle(fd, VIR_EVENT_HANDLE_READABLE | VIR_EVENT_HANDLE_HANGUP,
                                      on_event, &wait, NULL)
                            : 0;
        int r = timer < 0 || watch < 0 ? -EIO : 0;

        call_limit_pause();
        while (r == 0 && !wait.readable && !wait.timed_out && !(stop && *stop))
                if (virEventRunDefaultImpl() < 0)
                        r = -EIO;
        call_limit_renew();
        if (has_deadline && timer >= 0)
                (void) virEventRemoveTimeout(timer);
        if (fd >= 0 && watch >= 0)
                (void) virEventRemoveHandle(watch);
        return r < 0 ? r : wait.readable;
}

void loop_sleep(uint64_t usec) {
        (void) loop_wait(-1, NULL, now_monotonic() + usec);
}

bool loop_wait_interval(uint64_t interval_usec, uint64_t deadline_usec) {
        uint64_t left_usec = usec_until(deadline_usec);

        if (left_usec == 0)
                return false;
        loop_sleep(interval_usec < left_usec ? interval_usec : left_usec);
        return true;
}

int job_wait(int fd) {
        return loop_wait(fd, NULL, UINT64_MAX);
}

bool loop_wait_for_restart(uint64_t first_try_usec) {
        return !call_limit_is_exceeded() &&
               loop_wait_interval(100 * USEC_PER_MSEC, first_try_usec + RESTART_USEC);
}
