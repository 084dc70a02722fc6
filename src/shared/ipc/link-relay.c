/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "ipc/link-relay.h"
#include "basic/log.h"

#include <sys/socket.h>
#include <sys/uio.h>
#include <systemd/sd-daemon.h>

static const struct timeval send_timeout = { .tv_sec = 2 };

/* A third of the shortest WatchdogSec= of a relay. */
#define WATCHDOG_INTERVAL_USEC (10 * USEC_PER_SEC)

int link_poll(struct pollfd *fds, nfds_t n, uint64_t deadline_usec, uint64_t *due_usec) {
        for (;;) {
                if (usec_until(*due_usec) == 0) {
                        (void) sd_notify(false, "WATCHDOG=1");
                        *due_usec = now_monotonic() + WATCHDOG_INTERVAL_USEC;
                }
                int r = poll_until(fds, n, min_usec(deadline_usec, *due_usec));
                if (r != 0 || usec_until(deadline_usec) == 0)
                        return r;
        }
}

int link_accept(const char *unit) {
        struct pollfd listener = { .fd = SD_LISTEN_FDS_START, .events = POLLIN };

        if (sd_listen_fds(true) != 1)
                return log_error_errno(ENOTCONN, "No socket was passed. Start %s", unit);
        int r = link_poll(&listener, 1, UINT64_MAX, &(uint64_t){});
        if (r < 0)
                return log_error_errno(r, "Cannot wait for the executor: %m");
        _cleanup_close_ int fd = accept4(SD_LISTEN_FDS_START, NULL, NULL, SOCK_CLOEXEC);
        if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &send_timeout, sizeof(send_timeout)) < 0)
                return log_error_errno(errno, "Cannot accept the executor: %m");
        return TAKE(fd, -1);
}

int link_send(int executor, LinkKind kind, uint32_t node, const void *message, size_t n) {
        LinkHeader header = link_header(kind, node);
        struct iovec parts[] = { { &header, sizeof(header) }, { (void *) message, n } };
        const struct msghdr m = { .msg_iov = parts, .msg_iovlen = ELEMENTSOF(parts) };

        return sendmsg(executor, &m, MSG_NOSIGNAL) < 0 ? -errno : 0;
}

ssize_t link_read(int executor, LinkPacket *ret) {
        struct iovec parts[] = { { &ret->header, sizeof(ret->header) },
                { ret->message, sizeof(ret->message) } };
        struct msghdr m = { .msg_iov = parts, .msg_iovlen = ELEMENTSOF(parts) };

        ssize_t n = recvmsg(executor, &m, 0);
        if (n <= 0)
                return n < 0 ? -errno : 0;
        int r = link_check(&ret->header, (size_t) n);
        if (r < 0)
                return r;
        if (n == sizeof(ret->header) || m.msg_flags & MSG_TRUNC || ret->header.kind != LINK_MESSAGE)
                return -EBADMSG;
        return n - (ssize_t) sizeof(ret->header);
}
