/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* I/O on non-blocking descriptors, with absolute CLOCK_MONOTONIC deadlines in microseconds. */

#include "base.h"

#include <poll.h>

static inline uint64_t min_usec(uint64_t a, uint64_t b) {
        return a < b ? a : b;
}

/* Like poll(). Returns the number of ready descriptors, 0 once `until` has passed, or a negative errno. */
int io_poll(struct pollfd *fds, nfds_t n, uint64_t until);

/* Sleeps up to 100 ms before a retry. Returns false if the deadline has passed. */
bool io_pause(uint64_t deadline);

/* Transfer exactly `size` bytes. Fail with -ETIMEDOUT, -ECONNRESET on EOF or hangup, or another negative errno. */
int io_write(int fd, const void *data, size_t size, uint64_t deadline);
int io_read(int fd, void *buffer, size_t size, uint64_t deadline);

/* Reads what has arrived, at least one byte. Returns the number of bytes, or an error as above. */
ssize_t io_read_some(int fd, void *buffer, size_t size, uint64_t deadline);

/* Enables TCP keepalive, so that a host that lost power resets the connection once it is back. */
void io_keep_alive(int fd);
