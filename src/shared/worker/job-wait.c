/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "worker/job.h"

#include <poll.h>

int job_wait(int fd) {
        struct pollfd p = { .fd = fd, .events = POLLIN };

        return poll(&p, 1, -1) < 0 && errno != EINTR ? -errno : 1;
}
