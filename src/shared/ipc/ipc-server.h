/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Serves a few clients on a listening SOCK_SEQPACKET socket. */

#include "ipc/ipc.h"

#include <systemd/sd-event.h>

enum { IPC_CLIENTS_MAX = 8 };

typedef struct IpcServer {
        /* A client's socket is readable. Errors other than -EAGAIN close it. */
        int (*readable)(int fd, void *userdata);
        void *userdata;
        sd_event_source *accepting, *clients[IPC_CLIENTS_MAX];
} IpcServer;

/* Takes ownership of the socket on success. */
int ipc_server_start(IpcServer *s, sd_event *event, int listening);
void ipc_server_done(IpcServer *s);
/* Disconnects the clients that cannot take the message. */
void ipc_server_broadcast(const IpcServer *s, IpcType type, const void *body, size_t size);
