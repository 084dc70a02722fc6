/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "callback-client.h"
#include "callback-protocol.h"

#include <string.h>
#include <sys/socket.h>

int callback_take(int fd, int *ret_socket, int *ret_error) {
        _cleanup_close_ int received = -1;
        CallbackReply reply = {};
        IpcFraming framing; /* follows the executor's request */

        int r = ipc_recv_full(
                fd, IPC_CALLBACK_REPLY, &reply, sizeof(reply), MSG_DONTWAIT, &framing, &received);
        if (r < 0)
                return r == -EAGAIN ? 0 : r;
        if (reply.error < 0 || (reply.error == 0) != (received >= 0))
                return -EBADMSG;
        *ret_socket = TAKE(received, -1);
        *ret_error = reply.error;
        return 1;
}
