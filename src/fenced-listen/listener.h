/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The sockets that systemd passed, and all connections that came in on them. */

#include "callback-backoff.h"
#include "connection-table.h"
#include "exec-client.h"
#include "multicast-groups.h"
#include "transport.h"

#include <systemd/sd-event.h>

typedef struct ListenerOptions {
        const Transport *transport;
        int fds[SOCKETS_MAX]; /* non-blocking, and owned by the caller */
        size_t n_fds;
        NetlinkSockets netlink; /* if the transport joins */
        InterfaceFilter filter;
        uint64_t idle_usec; /* after this time without a connection the process ends. 0: never */
        const char *exec_path;
        Limits limits;
} ListenerOptions;

typedef struct Listener {
        ListenerOptions options;
        sd_event *event;
        ExecClient *exec;
        MulticastGroups *multicast; /* NULL unless the transport joins */
        Address groups[SOCKETS_MAX]; /* the addresses of options.fds */
        sd_event_source *sockets[SOCKETS_MAX];
        sd_event_source *pause; /* enabled during listener_pause() */
        sd_event_source *idle;
        uint64_t released_usec; /* when the last seat was given up */
        ConnectionTable table;
        bool warned; /* the log says that there is no room for another channel */
        size_t reply_bytes; /* in memory, of all connections */
        CallbackBackoff backoff;
        bool callback_lost; /* the log says that fenced-callback does not answer */
} Listener;

/* Accepts nothing before accept_start(). Ends the event loop when idle, or when we fail. */
int listener_new(sd_event *event, const ListenerOptions *options, Listener **ret);
void listener_free(Listener *l);
DEFINE_CLEANUP(Listener *, listener_free);

/* Out of descriptors or memory: accepts nothing for a while, or until a connection ends. */
int listener_pause(Listener *l);

/* Counts a reply in memory. Above REPLIES_MAX, the oldest connections with unread replies end. */
void listener_hold_reply(Listener *l, size_t size);
void listener_release_reply(Listener *l, size_t size);

/* Gives up a seat, and releases a reply of this size. */
void listener_release_slot(Listener *l, Slot *slot, size_t reply_size);

uint64_t listener_now(const Listener *l);

/* The timer goes off once, at this time. UINT64_MAX: never. */
int listener_set_timer(sd_event_source *timer, uint64_t usec);
