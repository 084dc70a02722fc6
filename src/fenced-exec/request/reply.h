/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finishes a request with one reply and one audit record. Private to pipeline.c and monitor.c. */

#include "backends/absence.h"
#include "backends/query.h"
#include "request/decision.h"
#include "request/pipeline.h"

struct RequestContext {
        Dispatcher *all;
        Backends *where; /* the backends to search */
        FenceRequest request;
        Policy *then;
        RequestDone done;
        OperationReady ready; /* NULL: needs no grant */
        void *userdata;
        uint64_t began_usec; /* CLOCK_MONOTONIC */
        Decision decision;
        uint64_t inventory_serial; /* when the lookup began */
        Query *query;

        Waiter *waiter;
        Absence *absence; /* the proof, or the start lock */
        sd_event_source *later; /* the record is written, and `reply` is delayed */
        sd_event_source *retry;
        Reply reply;

        WorkerEvent killed; /* result of terminating one instance */
        bool is_repeated; /* `killed` is from an earlier attempt of this request */
        bool allowed; /* authorized, so the reply may be cached */
        LIST_ENTRY(RequestContext) entry;
};

DEFINE_CLEANUP(RequestContext *, request_free)

void request_record(const RequestContext *e, AuditKind kind, const char *decision, const char *reason,
        const char *result, const char *proof);
void request_record_denial(const RequestContext *e, const char *reason);

/* Each of these finishes and frees the request. */
void request_reply(RequestContext *e, Reply reply);
void request_reply_with(RequestContext *e, RequestResult *result);
/* These also write the audit record. */
void request_fail(RequestContext *e, const char *reason, const char *result);

void request_reply_off(RequestContext *e);
void request_reply_status(RequestContext *e, const QueryResult *result, const char *allowed_by);
void request_reply_not_found(RequestContext *e, const CachedLocation *known, const char *hint);
void request_fail_unreachable(RequestContext *e, const QueryResult *result);

/* Replies at usec (CLOCK_MONOTONIC). Returns a negative errno if that cannot be scheduled. */
int request_reply_at(RequestContext *e, Reply reply, uint64_t usec);
/* Writes the audit record, and replies at the next multiple of REQUEST_GRID_USEC. */
void request_deny_in_time(RequestContext *e, const char *reason);

/* The query callback of a list request. */
void request_on_listed(const QueryResult *result, void *userdata);
