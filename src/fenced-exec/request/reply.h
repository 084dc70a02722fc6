/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finishes a request with one reply and one audit record. Private to pipeline.c. */

#include "backends/absence.h"
#include "request/pipeline.h"

struct RequestContext {
        Dispatcher *dispatcher;
        Backends *backends; /* the backends to search */
        FenceRequest fence;
        Policy *initial_policy; /* at the time of the request */
        RequestDone done;
        OperationReady ready; /* NULL: needs no grant */
        void *userdata;
        uint64_t start_usec; /* CLOCK_MONOTONIC */
        Decision decision;
        uint64_t inventory_serial; /* when the lookup began */
        Query *query;

        Waiter *waiter;
        Absence *absence; /* the proof, or the start lock */
        sd_event_source *reply_timer; /* the record is written, and `reply` is delayed */
        sd_event_source *retry_timer;
        Reply reply;

        WorkerEvent termination; /* result of terminating one instance */
        bool is_forwarded; /* by a peer */
        bool is_repeated; /* `termination` is from an earlier attempt of this request */
        bool allowed; /* authorized, so the reply may be cached */
        LIST_ENTRY(RequestContext) entry;
};

DEFINE_CLEANUP(RequestContext *, request_free)

void request_record(const RequestContext *request, AuditKind kind, const char *decision, const char *reason,
        const char *result, const char *proof);
void request_record_denial(const RequestContext *request, const Reason *reason);

/* Each of these finishes and frees the request. */
void request_reply(RequestContext *request, Reply reply);
void request_reply_with(RequestContext *request, RequestResult *result);
/* These also write the audit record. */
void request_fail(RequestContext *request, const char *reason, const char *result);

void request_reply_off(RequestContext *request);
void request_reply_status(RequestContext *request, const QueryResult *result, const char *allowed_by);
void request_reply_not_found(RequestContext *request, const CachedLocation *known, const char *hint);
void request_fail_unreachable(RequestContext *request, const QueryResult *result);

/* Replies at usec (CLOCK_MONOTONIC). Returns a negative errno if that cannot be scheduled. */
int request_reply_at(RequestContext *request, Reply reply, uint64_t usec);
/* Writes the audit record, and replies at the next multiple of REQUEST_GRID_USEC. */
void request_deny_delayed(RequestContext *request, const Reason *reason);

/* The QueryDone callbacks of the LIST of a list request, and of the PING of a monitor request. userdata: the RequestContext. */
void request_reply_list(const QueryResult *result, void *userdata);
void request_reply_monitor(const QueryResult *result, void *userdata);
