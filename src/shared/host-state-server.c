/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "host-state-server.h"

#include <sys/socket.h>

static void drop(sd_event_source **client) {
        int fd = sd_event_source_get_io_fd(*client);

        *client = sd_event_source_disable_unref(*client);
        safe_close(fd);
}

static void answer(sd_event_source **client, uint64_t number, uint32_t node, HostStateKind kind) {
        const HostStateReply a = { .number = number, .node = node, .kind = kind };

        if (ipc_send(sd_event_source_get_io_fd(*client), IPC_FRAMED, IPC_HOST_STATE_ANSWER, &a, sizeof(a),
                    MSG_DONTWAIT) < 0)
                drop(client);
}

void host_state_server_tell(HostStateServer *s, uint32_t node) {
        for (size_t i = 0; i < HOST_STATE_CLIENTS_MAX; i++)
                if (s->clients[i])
                        answer(&s->clients[i], 0, node, HOST_STATE_DOWN);
}

static bool is_root(int fd) {
        struct ucred peer = {};
        socklen_t size = sizeof(peer);

        return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) >= 0 && size > 0 && peer.uid == 0;
}

static int on_question(sd_event_source *source, int fd, uint32_t events, void *userdata) {
        HostStateServer *s = userdata;
        HostStateQuery q;
        size_t i = 0;

        while (s->clients[i] != source)
                i++;
        int r = ipc_recv(fd, IPC_HOST_STATE_QUESTION, &q, sizeof(q), MSG_DONTWAIT, NULL);
        if (r == -EAGAIN || r == -EINTR)
                return 0;
        if (r < 0 || (q.is_off && !is_root(fd))) {
                drop(&s->clients[i]);
                return 0;
        }
        int kind = s->asked(&q, s->userdata);
        if (kind > 0 && s->clients[i]) /* it may have been told something meanwhile, and not have listened */
                answer(&s->clients[i], q.number, q.node, (HostStateKind) kind);
        return kind < 0 ? kind : 0;
}

static int on_client(sd_event_source *source, int fd, uint32_t events, void *userdata) {
        _cleanup_close_ int client = accept4(fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        HostStateServer *s = userdata;

        for (size_t i = 0; client >= 0 && i < HOST_STATE_CLIENTS_MAX; i++)
                if (!s->clients[i]) {
                        if (sd_event_add_io(s->event, &s->clients[i], client, EPOLLIN, on_question, s) >= 0)
                                client = -1;
                        break;
                }
        return 0;
}

int host_state_server_listen(HostStateServer *s, int listening) {
        return sd_event_add_io(s->event, &s->accepting, listening, EPOLLIN, on_client, s);
}

void host_state_server_done(HostStateServer *s) {
        for (size_t i = 0; i < HOST_STATE_CLIENTS_MAX; i++)
                if (s->clients[i])
                        drop(&s->clients[i]);
        s->accepting = sd_event_source_disable_unref(s->accepting);
}
