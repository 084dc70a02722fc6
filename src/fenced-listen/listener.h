/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The state of a listener: the sockets from systemd, their connections, and the idle and pause timers. */

#include "connection-table.h"
#include "exec-client.h"
#include "multicast-groups.h"
#include "transport.h"

#include <systemd/sd-event.h>

#define DEADLINE_ACCURACY_USEC (10 * USEC_PER_MSEC)

typedef struct ListenerOptions {
        const ListenerTransport *transport;
        int fds[SOCKETS_MAX]; /* non-blocking, and owned by the caller */
        size_t n_fds;
        NetlinkSockets netlink; /* multicast only */
        InterfaceFilter filter;
        uint64_t idle_usec; /* exit after this time without a connection. 0: never */
        const char *exec_path;
        ListenerLimits limits;
} ListenerOptions;

typedef struct Listener {
        ListenerOptions options;
        sd_event *event;
        ExecClient *exec;
        MulticastGroups *multicast; /* multicast only, else NULL */
        Address groups[SOCKETS_MAX]; /* the addresses of options.fds */
        sd_event_source *sockets[SOCKETS_MAX];
        sd_event_source *pause; /* enabled during listener_pause() */
        sd_event_source *idle;
        uint64_t released_usec; /* when the last slot was released */
        ConnectionTable table;
        bool warned; /* reaching the channel limit was logged */
        size_t reply_bytes; /* in memory, of all connections */
        CallbackBackoff backoff;
        bool callback_lost; /* the failure of fenced-callback was logged */
        int (*read_queued_datagrams)(struct Listener *l); /* multicast only; may add and evict connections */
} Listener;

/* Accepts nothing before accept_start(). Exits the event loop when idle or on a fatal error. */
int listener_new(sd_event *event, const ListenerOptions *options, Listener **ret);
void listener_free(Listener *l);
DEFINE_CLEANUP(Listener *, listener_free);

/* Stops accepting for pause_usec or until a connection closes. For when descriptors or memory run out. */
int listener_pause(Listener *l);

/* Accounts for a buffered reply. Above REPLIES_MAX, evicts the oldest connections with unread replies. */
void listener_hold_reply(Listener *l, size_t size);
void listener_release_reply(Listener *l, size_t size);

/* Releases a slot and a reply of this size. */
void listener_release_slot(Listener *l, Slot *slot, size_t reply_size);

uint64_t listener_now(const Listener *l);

/* Arms a one-shot timer. UINT64_MAX disables it. */
int listener_set_timer(sd_event_source *timer, uint64_t usec);
