/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finishes a request with one reply and one audit record. Private to this directory. */

#include "backends/absence.h"
#include "request/pipeline.h"
#include "request/witnesses.h"

/* What a request waits for. The callback continues it with the next step of decision.h. */
typedef enum RequestState {
        REQUEST_NEW = 0,
        REQUEST_LOCATING, /* `query`: on_cached_status(), on_resolved(), or the reply to a list or monitor request */
        REQUEST_PAUSED, /* `retry_timer`: on_retry_timer() */
        REQUEST_OPERATING, /* `waiter`: on_operation_done() */
        REQUEST_LOCKING, /* also `start_lock`: on_start_lock_done() */
        REQUEST_PROVING, /* `proof`: on_absence_done() */
        REQUEST_PROVEN, /* nothing: no host runs the domain */
        REQUEST_DELAYED, /* `reply_timer`. The record is written */
        REQUEST_ANSWERED,
} RequestState;

typedef enum RequestOrigin {
        REQUEST_DIRECT = 0, /* from a guest or an operator */
        REQUEST_FORWARDED, /* by a peer */
        REQUEST_UNRECORDED, /* see request_new_unrecorded() */
} RequestOrigin;

struct RequestContext {
        RequestState state;
        Dispatcher *dispatcher;
        Backends *backends; /* the backends to search */
        FenceRequest fence;
        RequestedNode node;
        NodeClaim claim; /* once the node is translated */
        char dispute[QUERY_ERROR_SIZE]; /* why a peer rejects it, or "" */
        Policy *initial_policy; /* at the time of the request */
        RequestDone done;
        OperationReady ready; /* NULL: needs no grant */
        void *userdata;
        uint64_t start_usec; /* CLOCK_MONOTONIC */
        Decision decision;
        uint64_t inventory_serial; /* when the lookup began */
        Query *query;
        Query *kept_lookup; /* may take the place of the first lookup */
        struct {
                RequestedNode *list;
                size_t n;
                uint64_t deadline_usec;
        } unchecked; /* the nodes about which a monitor has yet to ask the peers */
        NodeReport *report; /* of a monitor, or NULL */
        uint64_t report_usec;
        NodeCheck *node_check;
        ConfList unlisted; /* the members that a monitor has yet to look up */

        Waiter *waiter;
        Absence *proof, *start_lock;
        sd_event_source *reply_timer;
        sd_event_source *retry_timer;
        Reply reply;

        WorkerEvent termination; /* result of terminating one instance */
        RequestOrigin origin;
        bool is_repeated; /* `termination` is from an earlier attempt of this request */
        bool allowed; /* authorized, so the reply may be cached */
        LIST_ENTRY(RequestContext) entry;
};

DEFINE_CLEANUP(RequestContext *, request_free)

void request_set_state(RequestContext *request, RequestState state);

/* These two are in pipeline.c. */
bool request_has_operation(const RequestContext *request);
bool request_is_allowed_on(const RequestContext *request, const Lookup *domain, Reason *ret_reason);

/* Any other record. */
void request_record(const RequestContext *request, AuditKind kind, const char *decision, const char *reason,
        const char *result, const char *proof);
/* The record of a request that is denied, fails or is cancelled. The cause decides which. */
void request_record_failure(const RequestContext *request, FenceCause cause, const char *reason);
/* For a denial by the policy. is_known: a domain was found, or none was looked for. */
void request_record_denial(const RequestContext *request, const Reason *reason, bool is_known);

/* Each of these finishes and frees the request. */
void request_reply(RequestContext *request, Reply reply);
void request_reply_with(RequestContext *request, RequestResult *result);
/* These also write the audit record. */
void request_fail(RequestContext *request, const char *reason, FenceCause cause);
void request_refuse(RequestContext *request, const Objection *objection);

void request_reply_off(RequestContext *request);
void request_reply_status(RequestContext *request, const QueryResult *result, const char *allowed_by);
void request_reply_not_found(RequestContext *request, const CachedLocation *known, const char *hint);
void request_fail_unreachable(RequestContext *request, const QueryResult *result);

/* Replies at usec (CLOCK_MONOTONIC). Returns a negative errno if that cannot be scheduled. */
int request_reply_at(RequestContext *request, Reply reply, uint64_t usec);
/* Writes the audit record, and replies at the next multiple of REQUEST_GRID_USEC. */
void request_deny_delayed(RequestContext *request, const Reason *reason, bool is_known);

/* The QueryDone callback of the LIST of a list request. userdata: the RequestContext. */
void request_reply_list(const QueryResult *result, void *userdata);
