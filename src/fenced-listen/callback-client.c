/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "callback-client.h"
#include "callback-protocol.h"

#include <string.h>
#include <sys/socket.h>

static int attached_socket(struct msghdr *m) {
        int fd = -1;

        for (struct cmsghdr *c = CMSG_FIRSTHDR(m); c; c = CMSG_NXTHDR(m, c))
                if (c->cmsg_level == SOL_SOCKET && c->cmsg_type == SCM_RIGHTS)
                        memcpy(&fd, CMSG_DATA(c), sizeof(fd));
        return fd;
}

int callback_take(int fd, int *ret_socket, int *ret_error) {
        union {
                struct cmsghdr align;
                uint8_t space[CMSG_SPACE(sizeof(int))];
        } control;
        CallbackReply answer = {};
        uint8_t packet[sizeof(IpcHeader) + sizeof(answer)];
        IpcFraming framing; /* follows the executor's request */
        struct iovec iov = { packet, sizeof(packet) };
        struct msghdr m = { .msg_iov = &iov,
                .msg_iovlen = 1,
                .msg_control = &control,
                /* Space for one descriptor. The kernel closes any others. */
                .msg_controllen = CMSG_LEN(sizeof(int)) };
        _cleanup_close_ int received = -1;
        ssize_t n;

        do
                n = recvmsg(fd, &m, MSG_CMSG_CLOEXEC | MSG_DONTWAIT);
        while (n < 0 && errno == EINTR);
        if (n < 0)
                return errno == EAGAIN ? 0 : -errno;
        received = attached_socket(&m);
        if (n == 0)
                return -ECONNRESET;
        int r = ipc_unpack(packet, (size_t) n, IPC_CALLBACK_REPLY, &answer, sizeof(answer), &framing);
        if (r < 0)
                return r;
        if (answer.error < 0 || (answer.error == 0) != (received >= 0))
                return -EBADMSG;
        *ret_socket = TAKE(received, -1);
        *ret_error = answer.error;
        return 1;
}
