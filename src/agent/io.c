/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "io.h"
#include "basic/ip-address.h"

#include <netinet/tcp.h>

static int wait_for_events(int fd, short events, uint64_t deadline) {
        struct pollfd p = { .fd = fd, .events = events };
        int r = poll_until(&p, 1, deadline);

        if (r <= 0)
                return r < 0 ? r : -ETIMEDOUT;
        /* A virtio port reports POLLHUP continuously while its host side is disconnected. */
        return p.revents & events ? 0 : -ECONNRESET;
}

int io_write(int fd, const void *data, size_t size, uint64_t deadline) {
        const uint8_t *p = data;

        while (size > 0) {
                ssize_t n = write(fd, p, size);

                if (n < 0 && errno == EAGAIN) {
                        int r = wait_for_events(fd, POLLOUT, deadline);

                        if (r < 0)
                                return r;
                } else if (n < 0 && errno != EINTR)
                        return -errno;
                else if (n > 0) {
                        p += n;
                        size -= (size_t) n;
                }
        }
        return 0;
}

ssize_t io_read_some(int fd, void *buffer, size_t size, uint64_t deadline) {
        /* Check the deadline even while data arrives: a serial line may never go quiet. */
        while (now_monotonic() < deadline) {
                ssize_t n = read(fd, buffer, size);
                int r;

                if (n > 0)
                        return n;
                if (n == 0)
                        return -ECONNRESET;
                if (errno == EINTR)
                        continue;
                if (errno != EAGAIN)
                        return -errno;
                r = wait_for_events(fd, POLLIN, deadline);
                if (r < 0)
                        return r;
        }
        return -ETIMEDOUT;
}

int io_read(int fd, void *buffer, size_t size, uint64_t deadline) {
        for (size_t have = 0; have < size;) {
                ssize_t n = io_read_some(fd, (uint8_t *) buffer + have, size - have, deadline);

                if (n < 0)
                        return (int) n;
                have += (size_t) n;
        }
        return 0;
}

void io_keep_alive(int fd) {
        static const struct {
                int level, name, value;
        } options[] = {
                { SOL_SOCKET, SO_KEEPALIVE, 1 }, { IPPROTO_TCP, TCP_KEEPIDLE, 1 },
                { IPPROTO_TCP, TCP_KEEPINTVL, 1 },
                { IPPROTO_TCP, TCP_KEEPCNT, 127 }, /* the maximum, to outlast a host reboot */
        };

        for (size_t i = 0; i < ELEMENTSOF(options); i++)
                (void) setsockopt(
                        fd, options[i].level, options[i].name, &options[i].value, sizeof(options[i].value));
}

/* --- addresses --- */

SocketAddress endpoint_vsock(unsigned cid, unsigned port) {
        return (SocketAddress){ .vsock = { .svm_family = AF_VSOCK, .svm_cid = cid, .svm_port = port } };
}

int endpoint_resolve(
        const char *host, uint16_t port, uint64_t deadline, SocketAddress ret[static ENDPOINTS_MAX]) {
        int n = address_resolve(host, RESOLVE_WITHOUT_NSS, deadline, ret, ENDPOINTS_MAX);

        for (int i = 0; i < n; i++)
                address_set_port(&ret[i], port);
        return n;
}

int endpoint_connect(const SocketAddress *a, uint64_t deadline) {
        _cleanup_close_ int fd = socket(a->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        struct pollfd p = { .fd = fd, .events = POLLOUT };
        socklen_t size = sizeof(int);
        int error = 0, r;

        if (fd < 0)
                return -errno;
        if (a->any.sa_family != AF_VSOCK)
                io_keep_alive(fd);
        if (connect(fd, &a->any, socket_address_size(a)) < 0) {
                if (errno != EINPROGRESS && errno != EINTR)
                        return -errno;
                r = poll_until(&p, 1, deadline);
                if (r <= 0)
                        return r < 0 ? r : -ETIMEDOUT;
                if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) < 0)
                        return -errno;
        }
        return error != 0 ? -error : TAKE(fd, -1);
}
