/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "ipc/ipc.h"
#include "basic/log.h"
#include "config.h"

#include <sys/socket.h>

enum { PACKET_MAX = 33 * 1024 };

typedef union Control {
        struct cmsghdr header;
        uint8_t bytes[CMSG_SPACE(sizeof(int))];
} Control;

IpcHeader ipc_header(IpcType type, size_t size) {
        return (IpcHeader){ IPC_MAGIC, IPC_VERSION, (uint16_t) type, (uint16_t) size };
}

int ipc_check(const IpcHeader *h, IpcType type, size_t size) {
        int version = h->magic == IPC_MAGIC ? h->version : 0;

        if (version != IPC_VERSION)
                return log_error_errno(EPROTONOSUPPORT,
                        "Received local protocol version %d instead of %d: programs of two releases are running. "
                        "Run " LIBEXECDIR "/restart-units, or repeat an installation that was interrupted.",
                        version, IPC_VERSION);
        return h->type == type && h->size == size ? 0 : -EBADMSG;
}

ssize_t ipc_send_bytes(int fd, const struct iovec *parts, size_t n_parts, int flags, int attached) {
        Control control = { .header = { .cmsg_len = CMSG_LEN(sizeof(int)),
                                    .cmsg_level = SOL_SOCKET,
                                    .cmsg_type = SCM_RIGHTS } };
        struct msghdr m = { .msg_iov = (struct iovec *) parts, .msg_iovlen = n_parts };

        if (attached >= 0) {
                m.msg_control = &control;
                m.msg_controllen = sizeof(control);
                memcpy(control.bytes + CMSG_LEN(0), &attached, sizeof(attached));
        }
        ssize_t n = TEMP_FAILURE_RETRY(sendmsg(fd, &m, flags | MSG_NOSIGNAL));
        return n < 0 ? -errno : n;
}

ssize_t ipc_recv_bytes(int fd, void *buffer, size_t size, int flags, IpcAttached *ret) {
        struct iovec part = { buffer, size };
        Control control = {};
        /* Without padding, which has room for a second descriptor. The kernel closes those that do not fit. */
        struct msghdr m = { .msg_iov = &part,
                .msg_iovlen = 1,
                .msg_control = &control,
                .msg_controllen = CMSG_LEN(sizeof(int)) };

        ssize_t n = TEMP_FAILURE_RETRY(recvmsg(fd, &m, flags | MSG_CMSG_CLOEXEC));
        if (n < 0)
                return -errno;
        *ret = (IpcAttached){ .fd = -1, .truncated = m.msg_flags & MSG_CTRUNC };
        if (control.header.cmsg_level == SOL_SOCKET && control.header.cmsg_type == SCM_RIGHTS)
                memcpy(&ret->fd, control.bytes + CMSG_LEN(0), sizeof(ret->fd));
        return n;
}

int ipc_send_with_fd(int fd, IpcType type, const void *body, size_t size, int flags, int attached) {
        IpcHeader h = ipc_header(type, size);
        struct iovec parts[] = { { &h, sizeof(h) }, { (void *) body, size } };

        ssize_t n = ipc_send_bytes(fd, parts, ELEMENTSOF(parts), flags, attached);
        if (n < 0)
                return (int) n;
        return (size_t) n == sizeof(h) + size ? 0 : -EIO;
}

int ipc_send(int fd, IpcType type, const void *body, size_t size, int flags) {
        return ipc_send_with_fd(fd, type, body, size, flags, -1);
}

int ipc_unpack(const void *packet, size_t n, IpcType type, void *ret, size_t size) {
        IpcHeader h = {};

        memcpy(&h, packet, n < sizeof(h) ? n : sizeof(h));
        int r = ipc_check(&h, type, size);
        if (r < 0)
                return r;
        if (n != sizeof(h) + size)
                return -EBADMSG;
        memcpy(ret, (const uint8_t *) packet + sizeof(h), size);
        return 0;
}

int ipc_recv(int fd, IpcType type, void *ret, size_t size, int flags) {
        uint8_t packet[PACKET_MAX];

        assert(sizeof(IpcHeader) + size < sizeof(packet)); /* so a truncated packet has the wrong size */
        ssize_t n = recv(fd, packet, sizeof(packet), flags);
        if (n <= 0)
                return n < 0 ? -errno : -ECONNRESET;
        return ipc_unpack(packet, (size_t) n, type, ret, size);
}

int ipc_recv_with_fd(int fd, IpcType type, void *ret, size_t size, int flags, int *ret_attached) {
        uint8_t packet[PACKET_MAX];
        IpcAttached attached = { .fd = -1 };

        ssize_t n = ipc_recv_bytes(fd, packet, sizeof(packet), flags, &attached);
        if (n < 0)
                return (int) n;
        int r = n == 0 ? -ECONNRESET : ipc_unpack(packet, (size_t) n, type, ret, size);
        if (r < 0) {
                (void) safe_close(attached.fd);
                return r;
        }
        *ret_attached = attached.fd;
        return 0;
}
