/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "ipc/ipc-server.h"

#include <sys/socket.h>

static int on_readable(sd_event_source *source, int fd, uint32_t events, void *userdata) {
        IpcServer *s = userdata;
        int r = s->readable(fd, s->userdata);

        for (size_t i = 0; r < 0 && r != -EAGAIN && i < IPC_CLIENTS_MAX; i++)
                if (s->clients[i] == source)
                        s->clients[i] = sd_event_source_disable_unref(source);
        return 0;
}

static int add_socket(
        IpcServer *s, sd_event *event, int fd, sd_event_io_handler_t handler, sd_event_source **ret) {
        int r = sd_event_add_io(event, ret, fd, EPOLLIN, handler, s);

        return r < 0 ? r : sd_event_source_set_io_fd_own(*ret, true);
}

static int on_client(sd_event_source *source, int fd, uint32_t events, void *userdata) {
        _cleanup_close_ int client = accept4(fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        IpcServer *s = userdata;

        for (size_t i = 0; client >= 0 && i < IPC_CLIENTS_MAX; i++)
                if (!s->clients[i] && add_socket(s, sd_event_source_get_event(source), client, on_readable,
                                              &s->clients[i]) >= 0)
                        client = -1;
        return 0;
}

int ipc_server_start(IpcServer *s, sd_event *event, int listening) {
        return add_socket(s, event, listening, on_client, &s->accepting);
}

void ipc_server_done(IpcServer *s) {
        for (size_t i = 0; i < IPC_CLIENTS_MAX; i++)
                s->clients[i] = sd_event_source_disable_unref(s->clients[i]);
        s->accepting = sd_event_source_disable_unref(s->accepting);
}

void ipc_server_broadcast(const IpcServer *s, IpcType type, const void *body, size_t size) {
        for (size_t i = 0; i < IPC_CLIENTS_MAX; i++) {
                int fd = s->clients[i] ? sd_event_source_get_io_fd(s->clients[i]) : -1;

                if (fd >= 0 && ipc_send(fd, type, body, size, MSG_DONTWAIT) < 0)
                        (void) shutdown(fd, SHUT_RDWR);
        }
}
