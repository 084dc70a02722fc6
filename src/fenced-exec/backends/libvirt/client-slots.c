/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/libvirt/client-slots.h"
#include "backends/workers/queue.h"
#include "change-protocol.h"
#include "daemon-uri.h"
#include "log.h"
#include "names.h"
#include "unix-connect.h"

#include <stdio.h>
#include <sys/epoll.h>
#include <sys/socket.h>

static int on_reply(sd_event_source *s, int fd, uint32_t revents, void *userdata) {
        ChangeReply a;

        if (ipc_recv(fd, IPC_CHANGE_REPLY, &a, sizeof(a), 0, NULL) < 0)
                return sd_event_source_set_enabled(s, SD_EVENT_OFF);
        if (a.error == 0)
                queue_on_activity(userdata);
        return 0;
}

static int ask(Backend *b, sd_event_source **ret) {
        ChangeRequest q = { .kind = CHANGE_FREE_SLOT };
        DaemonUri daemon;

        if (!daemon_uri_parse(b->address, &daemon))
                return 0;
        (void) snprintf(q.uri, sizeof(q.uri), "%s", b->address);
        _cleanup_close_ int fd = unix_connect(CHANGE_SOCKET_PATH, SOCK_SEQPACKET | SOCK_NONBLOCK);
        if (fd < 0)
                return fd;
        int r = ipc_send(fd, IPC_FRAMED, IPC_CHANGE_REQUEST, &q, sizeof(q), 0);
        if (r >= 0)
                r = sd_event_add_io(b->event, ret, fd, EPOLLIN, on_reply, b);
        if (r < 0)
                return r;
        TAKE(fd, -1);
        return sd_event_source_set_io_fd_own(*ret, true);
}

void client_slots_request(Backend *b, sd_event_source **ret) {
        int r = ask(b, ret);

        if (r < 0)
                log_full_errno(LOG_DEBUG, r,
                        "Failed to request a connection slot for %s from fenced-change: %m", b->address);
}
