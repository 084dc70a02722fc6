/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/callback.h"
#include "callback-protocol.h"
#include "unix-connect.h"

#include <string.h>
#include <sys/socket.h>

int callback_ask(const char *path, const Requester *guest, uint16_t port, int *ret_fd) {
        CallbackRequest request = { .family = (uint16_t) guest->family,
                .port = port,
                .ifindex = requester_is_link_local(guest) ? guest->interface : 0 };

        memcpy(request.address, guest->address, sizeof(request.address));
        _cleanup_close_ int fd = unix_connect(path, SOCK_SEQPACKET | SOCK_NONBLOCK);
        if (fd < 0)
                return fd;
        int r = ipc_send(fd, IPC_FRAMED, IPC_CALLBACK_REQUEST, &request, sizeof(request), 0);
        if (r < 0)
                return r;
        *ret_fd = TAKE(fd, -1);
        return 0;
}
