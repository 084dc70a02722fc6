/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Executes one request, from authorization to the reply, whether it comes from a guest, a peer or an operator. Each
 * request produces one audit record. */

#include "policy/nodes.h"
#include "policy/settings.h"
#include "request/node-users.h"
#include "request/operation-queue.h"
#include "request/sightings-store.h"
#include "state/directories.h"

#include <sys/queue.h>

/* Denials are delayed to a multiple of this. A lookup takes longer if the domain exists, and timing must not reveal
 * that. */
#define REQUEST_GRID_USEC (50 * USEC_PER_MSEC)

typedef struct RequestContext RequestContext;

/* Caches the replies of the last ten seconds, so that a retransmitted request gets the same reply. Rejections and
 * denials are not cached, or an unauthorized client could spoil another client's request. */
enum { REPLY_CACHE_MAX = 1024 };

#define REPLY_CACHE_USEC (10 * USEC_PER_SEC)

typedef struct ReplyCacheEntry {
        uint8_t idempotency_key[16];
        uint64_t usec; /* when it was answered, CLOCK_MONOTONIC; 0: no entry */
        bool delivered; /* the requester was still connected */
        Reply reply;
} ReplyCacheEntry;

typedef struct ReplyCache {
        ReplyCacheEntry entries[REPLY_CACHE_MAX];
        size_t next;
} ReplyCache;

void reply_cache_add(
        ReplyCache *cache, const FenceRequest *request, Reply reply, bool delivered, uint64_t now_usec);

/* NULL if there is no unexpired entry. Valid until the next reply_cache_add(). */
const ReplyCacheEntry *reply_cache_find(
        const ReplyCache *cache, const FenceRequest *request, uint64_t now_usec);

/* Asks this host's bridges. */
typedef struct BridgeWitness {
        /* False unless the bridge has learned the address from a frame. May be NULL */
        bool (*find_age)(
                const char *bridge, const struct ether_addr *mac, uint64_t *ret_usec, void *userdata);
        void *userdata;
} BridgeWitness;

typedef struct NodeCheck NodeCheck;

/* The state shared by all requests; see dispatcher.h. */
typedef struct Dispatcher {
        sd_event *event;
        Audit *audit;
        Backends backends; /* all backends, for requests from guests */
        Backends local; /* the local backends only, for requests from peers */
        bool is_detached; /* it has peers, but its corosync or broker is gone, as during maintenance */
        Inventory inventory; /* empty without peers */
        Rules rules;
        OperationQueue *operations;
        FenceLimit *fence_limit;
        ReplyCache reply_cache;
        Sightings sightings;
        SightingsStore sightings_store;
        BridgeWitness bridges;
        struct {
                NodeCheck *check;
                uint64_t due_usec;
                size_t next; /* in the list of domains */
        } watch; /* of node_check_watch_bridges() */
        NodeUsers node_users;
        StateDir completed_requests; /* for completed_request_find(); may be DIR_NONE */
        LIST_HEAD(, RequestContext) requests;
} Dispatcher;

typedef struct RequestResult {
        Reply reply;
        const Record *records; /* REPLY_LIST */
        size_t n_records;
        const FenceRequest *request; /* with the domain, when one was found */
        const WorkerEvent *event; /* result of the operation; NULL if there was none */
        const char *reason; /* why it failed without an operation; may be NULL */
} RequestResult;

/* Called once. The request is freed when this returns. Returns true if the reply was delivered. */
typedef bool (*RequestDone)(const RequestResult *result, void *userdata);

/* What a guest has said about the node that it means. */
typedef struct RequestedNode {
        char name[WIRE_TARGET_MAX + 1]; /* "": nothing */
        bool is_target; /* the request has this name instead of a domain's, and a list has those of the nodes */
        bool is_from_guest; /* rather than from an operator or a peer */
} RequestedNode;

/* Copies the request. Both the policy at the time of the request and the current one must allow it. Never invokes the callback before it
 * returns. Fails with -ENOMEM. Consumes `lookup`, which is NULL, or a kept query that was made for this request. */
int request_new(Dispatcher *dispatcher, const FenceRequest *fence, const RequestedNode *node, Query *lookup,
        Policy *initial_policy, RequestDone done, void *userdata, RequestContext **ret);

/* Gives a monitor that has just been created the text of its agent's report. usec: all of its answers are later (CLOCK_MONOTONIC). */
void request_take_report(RequestContext *request, const char *text, uint64_t usec);

/* For a list or monitor request: finds the reply that it would get, and writes no audit record. */
int request_new_unrecorded(Dispatcher *dispatcher, const FenceRequest *fence, const RequestedNode *node,
        Policy *initial_policy, RequestDone done, void *userdata, RequestContext **ret);

/* Like request_new(), for a request forwarded by a peer, which applies to local domains only. `ready` is called when it waits for
 * request_grant(), and nothing changes before that. If `ready` is NULL, it needs no grant. */
int request_new_forwarded(Dispatcher *dispatcher, const FenceRequest *fence, RequestDone done,
        OperationReady ready, void *userdata, RequestContext **ret);
/* See waiter_grant(). */
void request_grant(RequestContext *request, uint64_t expiry_usec);

/* True once the domain may have changed. The request is then completed and recorded even without a requester. */
bool request_has_started(const RequestContext *request);

/* The requester has disconnected after the grant. A peer that has not started the request yet drops it. */
void request_revoke(const RequestContext *request);

/* The requester has disconnected before the request started. Records it as cancelled for this reason. */
RequestContext *request_cancel(RequestContext *request, const char *reason);

/* Writes no record. An operation that has started continues. Accepts NULL, returns NULL. */
RequestContext *request_free(RequestContext *request);
