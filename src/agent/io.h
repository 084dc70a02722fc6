/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Input and output with deadlines: absolute times of CLOCK_MONOTONIC in microseconds. All
 * descriptors are non-blocking. */

#include "base.h"

#include <poll.h>

static inline uint64_t min_usec(uint64_t a, uint64_t b) {
        return a < b ? a : b;
}

/* Waits for any of the events. Returns the number of descriptors that have one, 0 when `until` has
 * passed, or negative errno. */
int io_poll(struct pollfd *fds, nfds_t n, uint64_t until);

/* Waits a tenth of a second before another try. False: the deadline has passed. */
bool io_pause(uint64_t deadline);

/* Transfer everything. Errors: -ETIMEDOUT, -ECONNRESET when the other side hung up, and others. */
int io_write(int fd, const void *data, size_t size, uint64_t deadline);
int io_read(int fd, void *buffer, size_t size, uint64_t deadline);

/* Reads what has arrived, at least one byte. Returns the number of bytes, or an error as above. */
ssize_t io_read_some(int fd, void *buffer, size_t size, uint64_t deadline);

/* Turns on TCP keepalive. A host that lost its power does not hang up, but it resets the connection
 * when it is back and receives a keepalive packet. */
void io_keep_alive(int fd);
