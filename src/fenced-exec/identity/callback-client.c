/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "identity/callback-client.h"
#include "basic/unix-connect.h"
#include "ipc/callback-protocol.h"
#include "policy/requester.h"

int callback_request(
        const char *socket_path, const Requester *guest, uint16_t port, uint64_t deadline_usec) {
        CallbackRequest request = { .family = (uint16_t) guest->family,
                .port = port,
                .ifindex = requester_is_link_local(guest) ? guest->interface : 0,
                .deadline_usec = deadline_usec };

        memcpy(request.address, guest->address, sizeof(request.address));
        _cleanup_close_ int fd = unix_connect(socket_path, SOCK_SEQPACKET | SOCK_NONBLOCK);
        if (fd < 0)
                return fd;
        int r = ipc_send(fd, IPC_CALLBACK_REQUEST, &request, sizeof(request), 0);
        return r < 0 ? r : TAKE(fd, -1);
}
