/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* How requests end: with one answer and one record. For context.c only. */

#include "backends/absence.h"
#include "backends/query.h"
#include "request/context.h"
#include "request/decision.h"

struct RequestContext {
        Dispatcher *all;
        Backends *where; /* is the domain? */
        FenceRequest request;
        Policy *then;
        RequestDone done;
        OperationReady ready; /* NULL: the domain may be changed */
        void *userdata;
        uint64_t began_usec; /* CLOCK_MONOTONIC */
        Decision decision;
        uint64_t inventory_serial; /* when the lookup began */
        Query *query;

        Waiter *waiter;
        Absence *absence; /* the proof, or the start lock */
        sd_event_source *later; /* the record is written, and `reply` goes out later */
        sd_event_source *retry;
        Reply reply;

        WorkerEvent killed; /* what was said when a copy of it died */
        bool allowed; /* a repeated question gets the same answer */
        LIST_ENTRY(RequestContext) entry;
};

DEFINE_CLEANUP(RequestContext *, request_free)

void request_record(const RequestContext *e, AuditKind kind, const char *decision, const char *reason,
        const char *result, const char *proof);
void request_record_denial(const RequestContext *e, const char *reason);

/* Each of these ends the request, which is gone when they return. */
void request_reply(RequestContext *e, Reply reply);
void request_reply_with(RequestContext *e, RequestResult *result);
/* Leaves a record, too. */
void request_fail(RequestContext *e, const char *reason, const char *result);

void request_reply_off(RequestContext *e);
void request_reply_status(RequestContext *e, const QueryResult *result, const char *allowed_by);
void request_reply_not_found(RequestContext *e, const Place *known);
void request_fail_unreachable(RequestContext *e, const QueryResult *result);

/* The request goes on until then. usec: CLOCK_MONOTONIC. Negative errno: there will be no answer. */
int request_reply_at(RequestContext *e, Reply reply, uint64_t usec);
/* Leaves a record, and answers on the grid. */
void request_deny_in_time(RequestContext *e, const char *reason);

/* They answer questions about no particular domain. */
void request_on_pinged(const QueryResult *result, void *userdata);
void request_on_listed(const QueryResult *result, void *userdata);
