/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A request carries out one order, from the policy to the answer. It does not matter who brought
 * the order: a guest, another host or an operator. Each request leaves one record. */

#include "backends/backends.h"
#include "policy/settings.h"
#include "request/inventory.h"
#include "request/operation.h"
#include "request/reply-cache.h"

#include <sys/queue.h>

/* Denials go out on this grid. A lookup takes longer when the domain exists, and timing must not
 * reveal that. */
#define REQUEST_GRID_USEC (50 * USEC_PER_MSEC)

typedef struct RequestContext RequestContext;

/* What all requests share. */
typedef struct Dispatcher {
        sd_event *event;
        Audit *audit;
        Backends backends; /* what guests' orders are about */
        Backends here; /* those of this host alone. What other hosts ask is about these */
        Inventory inventory; /* without other hosts: none */
        Rules rules;
        Operations *operations;
        FenceLimit *fence_limit;
        ReplyCache reply_cache;
        LIST_HEAD(, RequestContext) list;
} Dispatcher;

/* Takes over the audit. Needs zeroed memory. Backends and rules come with the configuration. */
int dispatcher_init(Dispatcher *all, sd_event *event, Audit *audit);
/* When no request is left. */
void dispatcher_done(Dispatcher *all);

typedef struct RequestResult {
        Reply reply;
        const Record *records; /* REPLY_LIST */
        size_t n_records;
        const FenceRequest *request; /* with the domain, when one was found */
        const WorkerEvent *event; /* what the operation said; NULL if there was none to speak of */
        const char *reason; /* why it failed without an operation; may be NULL */
} RequestResult;

/* Called once. The request is gone when this returns. Returns true when the requester has the
 * answer. */
typedef bool (*RequestDone)(const RequestResult *result, void *userdata);

/* Copies the order. then: the policy when the order was made. That policy and the one in force now
 * must both allow it. Never calls back before it returns. -ENOMEM. */
int request_new(Dispatcher *all, const FenceRequest *request, Policy *then, RequestDone done, void *userdata,
        RequestContext **ret);

/* The same for an order that another host has passed on. It is about domains of this host only. Nothing
 * changes before request_grant(): `ready` says that it waits for that. NULL: it may begin. */
int request_new_forwarded(Dispatcher *all, const FenceRequest *request, RequestDone done,
        OperationReady ready, void *userdata, RequestContext **ret);
/* See waiter_grant(). */
void request_grant(RequestContext *e, uint64_t expiry_usec);

/* True once the domain may have changed. From then on the order is finished and recorded, also when
 * nobody waits. */
bool request_has_started(const RequestContext *e);

/* The requester is gone, and the order has begun. But another host that was told to begin may still wait. Then it
 * drops the order. */
void request_revoke(const RequestContext *e);

/* The requester is gone. If nothing has begun, the order is recorded as cancelled, for this
 * reason. */
RequestContext *request_cancel(RequestContext *e, const char *reason);

/* Records nothing. What has begun goes on. Takes NULL, returns NULL. */
RequestContext *request_free(RequestContext *e);
