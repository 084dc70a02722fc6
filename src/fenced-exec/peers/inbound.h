/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Serves the queries and forwarded fence requests of peers. The peer has authenticated the requester; this host
 * authorizes the request again by its own policy. */

#include "peers/granted-locks.h"
#include "peers/peer-backend.h"
#include "request/pipeline.h"

#include <sys/queue.h>

enum { INBOUND_REQUESTS_MAX = 4096 };

typedef struct InboundRequest InboundRequest;

typedef struct InboundRequests {
        Dispatcher *dispatcher;
        GrantedLocks *locks;
        uint64_t incarnation; /* of this executor: see MessageHeader */
        LIST_HEAD(, InboundRequest) list;
        size_t n;
} InboundRequests;

/* Handles a QUERY or REQUEST, or the GRANT or CANCEL that follows one. */
void inbound_requests_receive(
        InboundRequests *requests, PeerBackend *from, const MessageHeader *head, PeerMessage *m);
/* Sends each READY that peer_write_ready() has put off. */
void inbound_requests_resume(InboundRequests *requests);
/* Cancels the requests of a peer that has become unreachable. */
void inbound_requests_drop(InboundRequests *requests, const PeerBackend *peer);

/* Operations that have started are still completed and recorded. */
void inbound_requests_done(InboundRequests *requests);
