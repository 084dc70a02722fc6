/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Another host of the cluster, as a backend. It is asked for its domains, and gets orders for those that
 * run there. It decides again by its own policy, and proves what it says. */

#include "backends/backend.h"
#include "peers/host-state-client.h"
#include "peers/peer-link.h"

typedef struct Host Host;

/* node: corosync's number. post, outage: NULL if nobody can be believed, else borrowed until
 * host_lose_link(). */
int host_new(sd_event *event, PeerLink *link, HostStateClient *host_state, uint32_t node, const char *name,
        Host **ret);

Backend *host_backend(Host *h);
uint32_t host_node(const Host *h);
const HostId *host_id(const Host *h); /* NULL: it is not there */

/* Without any sign of life for so long, or for a second, the host is silent. */
void host_configure(Host *h, uint64_t connect_timeout_usec);

/* Is it this host? Then it is not asked. */
void host_set_this(Host *h, bool is_this);

/* Its executor says hello, and is asked what waits for it. Does nothing when the message is an old one. */
void host_greet(Host *h, const MessageHeader *head);
/* Its executor cannot be reached any more. It may come back, so questions wait for a while. */
void host_lose(Host *h);
/* Why it cannot be reached; "": that is not known. */
void host_explain(Host *h, const char *trouble);
/* fenced-outage says this of the host. */
void host_judge(Host *h, const HostStateReply *answer);
/* It never comes back. */
void host_lose_link(Host *h);

/* Is the message a new one of the executor that said hello? */
bool host_has_written(Host *h, const MessageHeader *head);
/* True if the message belongs to something that the host was asked. Else it is the host that asks, or the
 * message is worthless. */
bool host_hear(Host *h, const MessageHeader *head, PeerMessage *l);

/* What a message is about. An answer says when the question came. */
typedef struct HostCall {
        uint64_t number, arrived_usec;
} HostCall;

/* layout: NULL for a message that says nothing more. */
void host_write(Host *h, MessageType kind, const HostCall *call, const Layout *layout, const void *object);
void host_write_list(Host *h, const HostCall *call, const WorkerRecord *records, size_t n);
