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
                        "Run " LIBEXECDIR "/restart-units to complete the upgrade.",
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

int ipc_send_full(
        int fd, IpcFraming framing, IpcType type, const void *body, size_t size, int flags, int attached) {
        IpcHeader h = ipc_header(type, size);
        struct iovec parts[] = { { &h, framing == IPC_BARE ? 0 : sizeof(h) }, { (void *) body, size } };

        ssize_t n = ipc_send_bytes(fd, parts, ELEMENTSOF(parts), flags, attached);
        if (n < 0)
                return (int) n;
        return (size_t) n == parts[0].iov_len + size ? 0 : -EIO;
}

int ipc_send(int fd, IpcFraming framing, IpcType type, const void *body, size_t size, int flags) {
        return ipc_send_full(fd, framing, type, body, size, flags, -1);
}

int ipc_send_with_fd(int fd, IpcType type, const void *body, size_t size, int attached) {
        return ipc_send_full(fd, IPC_FRAMED, type, body, size, 0, attached);
}

int ipc_unpack(const void *packet, size_t n, IpcType type, void *ret, size_t size, IpcFraming *ret_framing) {
        IpcHeader h = {};

        memcpy(&h, packet, n < sizeof(h) ? n : sizeof(h));
        bool bare = ret_framing && h.magic != IPC_MAGIC;
        size_t offset = bare ? 0 : sizeof(h);
        int r = bare ? 0 : ipc_check(&h, type, size);
        if (r < 0)
                return r;
        if (n != offset + size)
                return -EBADMSG;
        memcpy(ret, (const uint8_t *) packet + offset, size);
        if (ret_framing)
                *ret_framing = bare ? IPC_BARE : IPC_FRAMED;
        return 0;
}

int ipc_recv(int fd, IpcType type, void *ret, size_t size, int flags, IpcFraming *ret_framing) {
        uint8_t packet[PACKET_MAX];

        assert(sizeof(IpcHeader) + size < sizeof(packet)); /* so a truncated packet has the wrong size */
        ssize_t n = recv(fd, packet, sizeof(packet), flags);
        if (n <= 0)
                return n < 0 ? -errno : -ECONNRESET;
        return ipc_unpack(packet, (size_t) n, type, ret, size, ret_framing);
}

int ipc_recv_full(int fd, IpcType type, void *ret, size_t size, int flags, IpcFraming *ret_framing,
        int *ret_attached) {
        uint8_t packet[PACKET_MAX];
        IpcAttached attached = { .fd = -1 };

        ssize_t n = ipc_recv_bytes(fd, packet, sizeof(packet), flags, &attached);
        if (n < 0)
                return (int) n;
        int r = n == 0 ? -ECONNRESET : ipc_unpack(packet, (size_t) n, type, ret, size, ret_framing);
        if (r < 0) {
                (void) safe_close(attached.fd);
                return r;
        }
        *ret_attached = attached.fd;
        return 0;
}

int ipc_recv_with_fd(int fd, IpcType type, void *ret, size_t size, int *ret_attached) {
        return ipc_recv_full(fd, type, ret, size, 0, NULL, ret_attached);
}
