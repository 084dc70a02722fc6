/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* I/O on non-blocking descriptors, with absolute CLOCK_MONOTONIC deadlines in microseconds. */

#include "basic/socket-address.h"
#include "basic/wait.h"

/* The deadline of a step that may take `usec`, within the overall deadline. */
static inline uint64_t deadline_within(uint64_t deadline, uint64_t usec) {
        return min_usec(deadline, now_monotonic() + usec);
}

/* Between two tests of a device or a lock. */
#define IO_POLL_USEC (100 * USEC_PER_MSEC)

/* Transfer exactly `size` bytes. Fail with -ETIMEDOUT, -ECONNRESET on EOF or hangup, or another negative errno. */
int io_write(int fd, const void *data, size_t size, uint64_t deadline);
int io_read(int fd, void *buffer, size_t size, uint64_t deadline);

/* Reads what has arrived, at least one byte. Returns the number of bytes, or an error as above. */
ssize_t io_read_some(int fd, void *buffer, size_t size, uint64_t deadline);

/* Enables TCP keepalive, so that a host that lost power resets the connection once it is back. */
void io_keep_alive(int fd);

/* Resolves host names and connects to socket addresses, with deadlines. */

enum {
        ENDPOINTS_MAX = 16,
        VSOCK_CID_HOST = 2, /* 0 is the hypervisor, 1 is loopback */
        VSOCK_PORT_UNSIGNED = 929,
        VSOCK_PORT_RESERVED_MAX = 1023, /* only root can listen on ports up to this one */
};

/* As address_resolve(), with this port in each address. */
int endpoint_resolve(
        const char *host, uint16_t port, uint64_t deadline, SocketAddress ret[static ENDPOINTS_MAX]);

SocketAddress endpoint_vsock(unsigned cid, unsigned port);

/* Returns a connected stream socket, or -ETIMEDOUT or another negative errno. */
int endpoint_connect(const SocketAddress *a, uint64_t deadline);
