/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A peer as a backend. It answers queries about its domains and executes the fence requests forwarded to it. It
 * authorizes them again by its own policy, and proves each result itself. */

#include "backends/backend.h"
#include "peers/link/message.h"
#include "peers/link/peer-link.h"
#include "peers/states/host-states.h"

#include <sys/queue.h>

typedef struct PeerBackend PeerBackend;

typedef enum OffRecord {
        OFF_NOT_COVERED = 0, /* "down" does not cover the domain */
        OFF_PENDING, /* not on disk yet: ask again after peer_backend_set_state() */
        OFF_STORED,
} OffRecord;

typedef struct PeerOwner {
        bool (*is_down)(void *userdata);
        /* A query is waiting for the host, which is neither connected nor down. */
        void (*needed)(void *userdata);
        /* The host is down. False if that says nothing about a domain with this name or UUID. */
        bool (*down_covers)(const char *target, void *userdata);
        /* Why not, and the remedy. */
        void (*explain_uncovered)(const char *target, char ret[static WORKER_MESSAGE_SIZE], void *userdata);
        /* The host is known to have a managed save image of this domain, and no fence is recorded for it. */
        bool (*has_image)(const char *uuid, void *userdata);
        /* The host is down, and this domain is about to be reported off. */
        OffRecord (*record_off)(const char *uuid, void *userdata);
        /* False if no report may be sent yet. */
        bool (*make_report)(HostReport *ret, void *userdata);
        /* Appends PEER_TAG_KEYS to the reply to a survey. */
        void (*put_keys)(PeerMessage *m, void *userdata);
} PeerOwner;

struct PeerBackend {
        Backend backend;
        PeerLink *link;
        const PeerOwner *owner;
        void *userdata;
        sd_event_source *answer_down; /* answers the tasks of a host that is down */

        uint64_t connect_timeout_usec;
        LIST_HEAD(, PeerTask) tasks;
        sd_event_source *watch; /* pings the peer while there are tasks */
        bool pinged; /* and has sent nothing since */
        uint64_t return_usec; /* by when it should have recovered without fencing */

        bool connected; /* HELLO was received, and the following fields are valid */
        HostId id;
        uint64_t boot, incarnation, last_usec; /* from the header of its last message */
        int64_t offset_usec; /* its clock minus ours, at least */
        Clocks clocks;
        Digests groups, keys; /* from its reply to the last survey */
};

/* link and owner may be NULL, and are borrowed until peer_backend_disown(). */
int peer_backend_new(sd_event *event, PeerLink *link, const PeerOwner *owner, void *userdata, uint32_t node,
        const char *name, PeerBackend **ret);
void peer_backend_disown(PeerBackend *peer);

/* The peer is unresponsive after this timeout without a message, or after one second at most. */
void peer_backend_configure(PeerBackend *peer, const char *name, uint64_t connect_timeout_usec);

/* Marks the backend as standing for the local host, which excludes it from queries. */
void peer_backend_set_local(PeerBackend *peer, bool is_this);

/* Handles the peer's HELLO and sends the pending queries. Returns false for an outdated or replayed message. */
bool peer_backend_receive_hello(PeerBackend *peer, const MessageHeader *head);
/* The peer's executor has become unreachable. Queries wait for a while, since it may return. */
void peer_backend_disconnect(PeerBackend *peer);
/* Sets why the peer is unreachable; "" if unknown. */
void peer_backend_set_error(PeerBackend *peer, const char *last_error);
/* fencing_pending: queries wait until their deadline for the host to be fenced. */
void peer_backend_set_state(PeerBackend *peer, bool down, bool fencing_pending);
/* Disconnects the peer permanently and fails all its tasks. */
void peer_backend_close(PeerBackend *peer);

/* Accepts a message only if it comes from the executor that sent HELLO and is newer than its last message. */
bool peer_backend_accept_message(PeerBackend *peer, const MessageHeader *head);
/* True if the message belongs to one of our tasks. Otherwise it belongs to an inbound request, or is stale. */
bool peer_backend_receive(PeerBackend *peer, const MessageHeader *head, PeerMessage *m);

/* Identifies the exchange that a message belongs to. A reply includes the arrival time of the query. */
typedef struct PeerCall {
        uint64_t number, arrived_usec;
} PeerCall;

/* layout: NULL for a message without a body. */
void peer_write(
        PeerBackend *peer, MessageType kind, const PeerCall *call, const Layout *layout, const void *object);
void peer_write_report(PeerBackend *peer, MessageType kind, const PeerCall *call, const HostReport *report);
void peer_write_view(PeerBackend *peer, MessageType kind, const PeerCall *call, const PowerView *view);
/* Releases the start lock of the domain there. */
void peer_write_release(PeerBackend *peer, const char *uuid);
/* It is lost if the peer is not connected. */
void peer_write_notice(PeerBackend *peer, uint16_t tag, const Layout *layout, const void *notice);
/* READY includes our report, so that the transport cannot deliver the one and drop the other. False if nothing was
 * sent because the report must wait. */
bool peer_write_ready(PeerBackend *peer, const PeerCall *call);
void peer_write_domain(PeerBackend *peer, const PeerCall *call, const WorkerRecord *record);
void peer_write_result(PeerBackend *peer, const PeerCall *call, const WorkerEvent *result);
/* Sends the result->n_records, and then the result. groups: described in the reply to a survey, as are the keys; else NULL. */
void peer_write_list(PeerBackend *peer, const PeerCall *call, const WorkerEvent *result,
        const WorkerRecord *records, const Policy *groups);
