/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "io.h"

#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

int io_poll(struct pollfd *fds, nfds_t n, uint64_t until) {
        for (;;) {
                uint64_t now = now_monotonic();
                uint64_t msec = until > now ? (until - now + USEC_PER_MSEC - 1) / USEC_PER_MSEC : 0;
                int k = poll(fds, n, msec > INT_MAX ? INT_MAX : (int) msec);

                if (k > 0 || (k == 0 && now_monotonic() >= until))
                        return k;
                if (k < 0 && errno != EINTR)
                        return -errno;
        }
}

bool io_pause(uint64_t deadline) {
        uint64_t now = now_monotonic();

        if (now >= deadline)
                return false;
        (void) io_poll(NULL, 0, min_usec(deadline, now + 100 * USEC_PER_MSEC));
        return true;
}

static int wait_for(int fd, short events, uint64_t deadline) {
        struct pollfd p = { .fd = fd, .events = events };
        int r = io_poll(&p, 1, deadline);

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
                        int r = wait_for(fd, POLLOUT, deadline);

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
                r = wait_for(fd, POLLIN, deadline);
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
