/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* One listener's connection to the private bus, with its sessions. */

#include "guests/bus-filter.h"
#include "guests/bus-process.h"
#include "guests/session.h"
#include "token-bucket.h"

#include <sys/queue.h>
#include <systemd/sd-bus.h>

/* Keeps a compromised listener from flooding the journal with warnings. */
typedef struct WarningLimit {
        Bucket bucket;
        unsigned n_suppressed;
} WarningLimit;

typedef struct BusPeer {
        Guests *guests;
        WarningLimit *warning_limit;
        BusProcess *process;
        pid_t pid;
        BusFilter *filter;
        sd_bus *bus; /* reads from the filter, writes to the listener */
        sd_event_source *later; /* bus_peer_drop() was called */
        const char *drop_reason;
        Session *sessions[BUS_SESSIONS_MAX];
        size_t n;
        LIST_ENTRY(BusPeer) entry;
        BusUnread unread;
} BusPeer;

/* Also aborts the sessions. The peer must be in a list. */
BusPeer *bus_peer_free(BusPeer *p);

void bus_warn_dropped(WarningLimit *c, uint64_t now_usec, pid_t pid, const char *reason);

/* Disconnects a listener with a warning. bus_peer_drop() defers that to the event loop, for callers that may still use
 * the peer. */
void bus_peer_drop_now(BusPeer *p, const char *reason);
void bus_peer_drop(BusPeer *p, const char *reason);

/* Calls bus_peer_drop() if the listener does not read its replies. */
void bus_peer_check_unread(BusPeer *p);
