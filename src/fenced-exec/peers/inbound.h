/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Serves the queries and forwarded fence requests of peers. The peer has authenticated the requester; this host
 * authorizes the request again by its own policy. */

#include "peers/host.h"
#include "request/pipeline.h"

#include <sys/queue.h>

enum { INBOUND_REQUESTS_MAX = 4096 };

typedef struct InboundRequest InboundRequest;

typedef struct InboundRequests {
        Dispatcher *dispatcher;
        uint64_t incarnation; /* of this executor: see MessageHeader */
        LIST_HEAD(, InboundRequest) list;
        size_t n;
} InboundRequests;

/* Handles a QUERY or REQUEST, or the GRANT or CANCEL that follows one. */
void inbound_requests_receive(InboundRequests *all, Host *from, const MessageHeader *head, PeerMessage *l);
/* Sends each READY that host_write_ready() has put off. */
void inbound_requests_resume(InboundRequests *all);
/* Cancels the requests of a peer that has become unreachable. */
void inbound_requests_drop(InboundRequests *all, const Host *h);

/* Operations that have started are still completed and recorded. */
void inbound_requests_done(InboundRequests *all);
