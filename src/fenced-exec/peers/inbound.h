/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* An inbound request is what another host wants of this one: a question about its domains, or an order for one of
 * them. The other host has proven who asks. This one decides again, by its own policy. */

#include "peers/host.h"
#include "request/context.h"

#include <sys/queue.h>

enum { INBOUND_REQUESTS_MAX = 4096 };

typedef struct InboundRequest InboundRequest;

typedef struct InboundRequests {
        Dispatcher *dispatcher;
        uint64_t incarnation; /* of this executor: see MessageHeader */
        LIST_HEAD(, InboundRequest) list;
        size_t n;
} InboundRequests;

/* A QUERY or REQUEST, or a message that follows one. */
void inbound_requests_receive(InboundRequests *all, Host *from, const MessageHeader *head, PeerMessage *l);
/* The host has become unreachable. */
void inbound_requests_drop(InboundRequests *all, const Host *h);

/* What has begun is finished and recorded all the same. */
void inbound_requests_done(InboundRequests *all);
