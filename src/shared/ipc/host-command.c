/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "ipc/host-command.h"

#include "basic/names.h"
#include "basic/wait.h"
#include "state/files.h"

#include <poll.h>
#include <sys/socket.h>

#define RETRY_USEC (50 * USEC_PER_MSEC)

static int call(const HostCommand *command, unsigned timeout_sec, HostReply *ret) {
        _cleanup_close_ int fd =
                state_connect(DIR_EXEC_RUN, HOSTS_SOCKET_NAME, SOCK_SEQPACKET | SOCK_NONBLOCK);
        int r = fd < 0 ? fd : ipc_send(fd, IPC_HOST_COMMAND, command, sizeof(*command), 0);

        if (r < 0)
                return r;
        if (poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, (int) timeout_sec * 1000) <= 0)
                return -ETIMEDOUT;
        r = ipc_recv(fd, IPC_HOST_REPLY, ret, sizeof(*ret), 0);
        ret->text[sizeof(ret->text) - 1] = '\0';
        return r;
}

int host_command(const HostCommand *command, unsigned timeout_sec, HostReply *ret) {
        uint64_t deadline = now_monotonic() + timeout_sec * USEC_PER_SEC;

        for (;;) {
                int r = call(command, timeout_sec, ret);
                bool retry = r == -ENOENT || r == -ECONNREFUSED || (r >= 0 && ret->error == EAGAIN);

                if (!retry || !wait_interval(RETRY_USEC, deadline))
                        return r;
        }
}
