/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/host-state-client.h"
#include "unix-connect.h"

#include <sys/socket.h>

/* How long after fenced-outage has ended it is called again. */
#define AGAIN_USEC USEC_PER_SEC

struct HostStateClient {
        sd_event *event;
        const char *path;
        HostStateHandler handler;
        void *userdata;
        int fd; /* -1: not connected */
        sd_event_source *io, *again;
};

static void lose(HostStateClient *o) {
        o->io = sd_event_source_disable_unref(o->io);
        o->fd = safe_close(o->fd);
        (void) sd_event_source_set_time_relative(o->again, AGAIN_USEC);
        (void) sd_event_source_set_enabled(o->again, SD_EVENT_ONESHOT);
}

static int on_io(sd_event_source *s, int fd, uint32_t events, void *userdata) {
        HostStateClient *o = userdata;
        HostStateReply a;

        int r = ipc_recv(fd, IPC_HOST_STATE_ANSWER, &a, sizeof(a), MSG_DONTWAIT, NULL);
        if (r == -EAGAIN || r == -EINTR)
                return 0;
        if (r >= 0 && a.kind > 0 && a.kind < _HOST_STATE_MAX)
                o->handler(&a, o->userdata);
        else
                lose(o);
        return 0;
}

static int call(HostStateClient *o) {
        o->fd = unix_connect(o->path, SOCK_SEQPACKET | SOCK_NONBLOCK);
        if (o->fd < 0)
                return o->fd;
        return sd_event_add_io(o->event, &o->io, o->fd, EPOLLIN, on_io, o);
}

static int on_again(sd_event_source *s, uint64_t usec, void *userdata) {
        HostStateClient *o = userdata;

        if (call(o) < 0)
                lose(o);
        return 0;
}

HostStateClient *host_state_free(HostStateClient *o) {
        if (!o)
                return NULL;
        sd_event_source_disable_unref(o->io);
        sd_event_source_disable_unref(o->again);
        safe_close(o->fd);
        sd_event_unref(o->event);
        free(o);
        return NULL;
}

int host_state_new(
        sd_event *event, const char *path, HostStateHandler handler, void *userdata, HostStateClient **ret) {
        _cleanup_(host_state_freep) HostStateClient *o = calloc(1, sizeof(*o));

        if (!o)
                return -ENOMEM;
        *o = (HostStateClient){ .event = sd_event_ref(event),
                .path = path,
                .handler = handler,
                .userdata = userdata,
                .fd = -1 };
        int r = sd_event_add_time_relative(event, &o->again, CLOCK_MONOTONIC, 0, USEC_PER_MSEC, on_again, o);
        if (r >= 0)
                r = sd_event_source_set_enabled(o->again, SD_EVENT_OFF);
        if (r < 0)
                return r;
        (void) on_again(o->again, 0, o); /* requests may come before the event loop runs */
        *ret = TAKE(o, NULL);
        return 0;
}

static void write_to(const HostStateClient *o, const HostStateQuery *q) {
        if (o->fd >= 0)
                (void) ipc_send(o->fd, IPC_FRAMED, IPC_HOST_STATE_QUESTION, q, sizeof(*q), MSG_DONTWAIT);
}

void host_state_ask(HostStateClient *o, uint64_t number, uint32_t node) {
        write_to(o, &(HostStateQuery){ .number = number, .node = node });
}

void host_state_tell(HostStateClient *o, uint32_t node, uint64_t ring) {
        write_to(o, &(HostStateQuery){ .node = node, .goodbye = ring });
}
