/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/wait.h"

#include <limits.h>

uint64_t usec_until(uint64_t deadline_usec) {
        uint64_t now = now_monotonic();

        return deadline_usec > now ? deadline_usec - now : 0;
}

int msec_until(uint64_t deadline_usec) {
        uint64_t usec = usec_until(deadline_usec);

        if (usec > INT_MAX * USEC_PER_MSEC)
                return INT_MAX;
        return (int) ((usec + USEC_PER_MSEC - 1) / USEC_PER_MSEC);
}

void sleep_usec(uint64_t usec) {
        struct timespec left = { .tv_sec = (time_t) (usec / USEC_PER_SEC),
                .tv_nsec = (long) (usec % USEC_PER_SEC * 1000) };

        while (clock_nanosleep(CLOCK_MONOTONIC, 0, &left, &left) == EINTR)
                continue;
}

bool wait_interval(uint64_t interval_usec, uint64_t deadline_usec) {
        uint64_t left_usec = usec_until(deadline_usec);

        if (left_usec == 0)
                return false;
        sleep_usec(interval_usec < left_usec ? interval_usec : left_usec);
        return true;
}

int poll_until(struct pollfd *fds, nfds_t n, uint64_t deadline_usec) {
        for (;;) {
                int r = poll(fds, n, msec_until(deadline_usec));

                if (r > 0 || (r == 0 && now_monotonic() >= deadline_usec))
                        return r;
                if (r < 0 && errno != EINTR)
                        return -errno;
        }
}
