/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/outage-client.h"

#include "backends/backend.h"
#include "basic/unix-connect.h"

#include <sys/socket.h>

#define RECONNECT_USEC USEC_PER_SEC

static void send_query(OutageClient *c) {
        if (!c->io || c->waiting)
                return;
        c->sent_serial = ++c->query.serial;
        c->waiting = ipc_send(sd_event_source_get_io_fd(c->io), IPC_OUTAGE_QUERY, &c->query,
                             sizeof(c->query), MSG_DONTWAIT) >= 0;
        c->query.urgent = 0;
}

void outage_client_refresh(OutageClient *c) {
        c->query.serial++;
        send_query(c);
}

void outage_client_poll(OutageClient *c) {
        c->query.urgent = 1;
        send_query(c);
}

static void disconnect(OutageClient *c) {
        c->io = sd_event_source_disable_unref(c->io);
        c->waiting = false;
        event_arm(c->reconnect, now_monotonic() + RECONNECT_USEC);
        c->handler(NULL, c->userdata);
}

static int on_io(sd_event_source *s, int fd, uint32_t events, void *userdata) {
        OutageClient *c = userdata;
        OutageReply reply;
        int r = ipc_recv(fd, IPC_OUTAGE_REPLY, &reply, sizeof(reply), MSG_DONTWAIT);

        if (r == -EAGAIN || r == -EINTR)
                return 0;
        if (r < 0 || reply.n > OUTAGE_NODES_MAX) {
                disconnect(c);
                return 0;
        }
        if (reply.serial == c->sent_serial)
                c->waiting = false;
        if (reply.serial == c->query.serial)
                c->handler(&reply, c->userdata);
        else
                send_query(c);
        return 0;
}

static int on_reconnect(sd_event_source *s, uint64_t usec, void *userdata) {
        OutageClient *c = userdata;
        int fd = unix_connect(c->path, SOCK_SEQPACKET | SOCK_NONBLOCK);

        if (fd < 0 || sd_event_add_io(sd_event_source_get_event(s), &c->io, fd, EPOLLIN, on_io, c) < 0) {
                safe_close(fd);
                disconnect(c);
                return 0;
        }
        (void) sd_event_source_set_io_fd_own(c->io, true);
        send_query(c);
        return 0;
}

int outage_client_start(OutageClient *c, sd_event *event) {
        return sd_event_add_time(event, &c->reconnect, CLOCK_MONOTONIC, 0, USEC_PER_MSEC, on_reconnect, c);
}

void outage_client_done(OutageClient *c) {
        c->io = sd_event_source_disable_unref(c->io);
        c->reconnect = sd_event_source_disable_unref(c->reconnect);
}
