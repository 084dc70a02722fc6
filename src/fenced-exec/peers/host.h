/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A peer as a backend. It answers queries about its domains and executes the fence requests forwarded to it. It
 * authorizes them again by its own policy, and proves each result itself. */

#include "backends/backend.h"
#include "peers/group-digests.h"
#include "peers/host-states.h"
#include "peers/message-layout.h"
#include "peers/peer-link.h"

typedef struct Host Host;

typedef enum OffRecord {
        OFF_NOT_COVERED = 0, /* "down" does not cover the domain */
        OFF_PENDING, /* not on disk yet: ask again after host_set_state() */
        OFF_STORED,
} OffRecord;

typedef struct HostOwner {
        bool (*is_down)(void *userdata);
        /* A query is waiting for the host, which is neither connected nor down. */
        void (*needed)(void *userdata);
        /* The host is down, and this domain is about to be reported off. */
        OffRecord (*record_off)(const char *uuid, void *userdata);
        /* False if no report may be sent yet. */
        bool (*make_report)(HostReport *ret, void *userdata);
} HostOwner;

/* link and owner may be NULL, and are borrowed until host_disown(). */
int host_new(sd_event *event, PeerLink *link, const HostOwner *owner, void *userdata, uint32_t node,
        const char *name, Host **ret);
void host_disown(Host *h);

Backend *host_backend(Host *h);
uint32_t host_node(const Host *h);
int host_version(const Host *h); /* of the peer protocol; 0 before the first HELLO */
int64_t host_clock_offset(const Host *h); /* its clock minus ours, at least */
const HostId *host_id(const Host *h); /* NULL if it is not connected */
const GroupDigests *host_groups(const Host *h); /* from its reply to the last survey */

/* The peer is unresponsive after this timeout without a message, or after one second at most. */
void host_configure(Host *h, const char *name, uint64_t connect_timeout_usec);

/* Marks the backend as standing for the local host, which excludes it from queries. */
void host_set_this(Host *h, bool is_this);

/* Handles the peer's HELLO and sends the pending queries. Returns false for an outdated or replayed message. */
bool host_receive_hello(Host *h, const MessageHeader *head, int version);
/* The peer's executor has become unreachable. Queries wait for a while, since it may return. */
void host_disconnect(Host *h);
/* Sets why the peer is unreachable; "" if unknown. */
void host_explain(Host *h, const char *last_error);
/* fencing_pending: queries wait until their deadline for the host to be fenced. */
void host_set_state(Host *h, bool down, bool fencing_pending);
/* Disconnects the peer permanently and fails all its tasks. */
void host_disconnect_permanently(Host *h);

/* Accepts a message only if it comes from the executor that sent HELLO and is newer than its last message. */
bool host_accept_message(Host *h, const MessageHeader *head);
/* True if the message belongs to one of our tasks. Otherwise it belongs to an inbound request, or is stale. */
bool host_receive(Host *h, const MessageHeader *head, PeerMessage *l);

/* Identifies the exchange that a message belongs to. A reply includes the arrival time of the query. */
typedef struct HostCall {
        uint64_t number, arrived_usec;
} HostCall;

/* layout: NULL for a message without a body. */
void host_write(Host *h, MessageType kind, const HostCall *call, const Layout *layout, const void *object);
void host_write_report(Host *h, MessageType kind, const HostCall *call, const HostReport *report);
void host_write_view(Host *h, MessageType kind, const HostCall *call, const PowerView *view);
/* READY includes our report, so that the transport cannot deliver the one and drop the other. False if nothing was
 * sent because the report must wait. */
bool host_write_ready(Host *h, const HostCall *call);
/* A query and its result, with the extension fields of a survey (TaskRequest). */
void host_write_survey(Host *h, const HostCall *call, const PeerQuery *query);
void host_write_survey_result(
        Host *h, const HostCall *call, const WorkerEvent *result, const Policy *policy);
void host_write_list(Host *h, const HostCall *call, const WorkerRecord *records, size_t n);
