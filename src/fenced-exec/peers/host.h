/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Another host of the cluster, as a backend. It is asked for its domains, and gets orders for those that
 * run there. It decides again by its own policy, and proves what it says. */

#include "backends/backend.h"
#include "peers/host-states.h"
#include "peers/peer-link.h"

typedef struct Host Host;

typedef struct HostOwner {
        bool (*is_down)(void *userdata);
        /* A query is waiting for the host, which is neither connected nor down. */
        void (*needed)(void *userdata);
        /* The host is down, and this domain is about to be reported off. False if "down" does not cover it. */
        bool (*record_off)(const char *uuid, void *userdata);
        void (*make_report)(HostReport *ret, void *userdata);
} HostOwner;

/* link and owner may be NULL, and are borrowed until host_disown(). */
int host_new(sd_event *event, PeerLink *link, const HostOwner *owner, void *userdata, uint32_t node,
        const char *name, Host **ret);
void host_disown(Host *h);

Backend *host_backend(Host *h);
uint32_t host_node(const Host *h);
int host_version(const Host *h); /* of the peer protocol; 0 before the first HELLO */
int64_t host_clock_offset(const Host *h); /* its clock minus ours, at least */
const HostId *host_id(const Host *h); /* NULL: it is not there */

/* Without any sign of life for so long, or for a second, the host is silent. */
void host_configure(Host *h, const char *name, uint64_t connect_timeout_usec);

/* Is it this host? Then it is not asked. */
void host_set_this(Host *h, bool is_this);

/* Its executor says hello, and is asked what waits for it. Returns false when the message is an old one. */
bool host_send_hello(Host *h, const MessageHeader *head, int version);
/* Its executor cannot be reached any more. It may come back, so questions wait for a while. */
void host_lose(Host *h);
/* Why it cannot be reached; "": that is not known. */
void host_explain(Host *h, const char *last_error);
/* fencing_pending: queries wait until their deadline for the host to be fenced. */
void host_set_state(Host *h, bool down, bool fencing_pending);
/* It never comes back. */
void host_lose_link(Host *h);

/* Is the message a new one of the executor that said hello? */
bool host_has_written(Host *h, const MessageHeader *head);
/* True if the message belongs to something that the host was asked. Else it is the host that asks, or the
 * message is worthless. */
bool host_receive(Host *h, const MessageHeader *head, PeerMessage *l);

/* What a message is about. An answer says when the question came. */
typedef struct HostCall {
        uint64_t number, arrived_usec;
} HostCall;

/* layout: NULL for a message that says nothing more. */
void host_write(Host *h, MessageType kind, const HostCall *call, const Layout *layout, const void *object);
void host_write_report(Host *h, MessageType kind, const HostCall *call, const HostReport *report);
/* READY includes our report, so that the transport cannot deliver the one and drop the other. */
void host_write_ready(Host *h, const HostCall *call);
void host_write_list(Host *h, const HostCall *call, const WorkerRecord *records, size_t n);
