/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* An inbound request is what another host wants of this one: a question about its domains, or an order for one of
 * them. The other host has proven who asks. This one decides again, by its own policy. */

#include "peers/hosts.h"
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

/* Its userdata are the Favours. */
extern const HostsHandler inbound_requests_handler;

/* What has begun is finished and recorded all the same. */
void inbound_requests_done(InboundRequests *all);
