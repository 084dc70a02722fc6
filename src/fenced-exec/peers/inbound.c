/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/inbound.h"
#include "backends/absence.h"
#include "backends/query.h"
#include "ellipsize.h"
#include "log.h"
#include "peers/message-layout.h"
#include "peers/negotiation.h"
#include "request/listing.h"

#include <stdio.h>
#include <string.h>

/* Longer than any guest's timeout. */
#define QUERY_USEC_MAX (60 * USEC_PER_SEC)
/* How long a request may block its domain while it waits for the forwarding host's grant. */
#define GRANT_WAIT_USEC (3 * USEC_PER_SEC)
/* Lifetime of a grant from when it was sent. Later the requester may be gone, and the cancellation lost. */
#define GRANT_USEC USEC_PER_SEC

struct InboundRequest {
        InboundRequests *all;
        Host *host;
        HostCall call;
        Query *query;
        bool survey; /* see TaskRequest */
        bool ready_due;
        Absence *absence;
        RequestContext *context;
        uint64_t grant_expiry_usec; /* of the grant inside the request (CLOCK_BOOTTIME); 0: none */
        uint64_t sent_usec,
                sent_peer_usec; /* when the request was sent: by our clock at the earliest, and by the peer's */
        uint64_t ready_usec; /* when we asked for a grant */
        sd_event_source *grant_timer; /* ends the wait for that grant */
        LIST_ENTRY(InboundRequest) entry;
};

static void inbound_free(InboundRequest *f) {
        LIST_REMOVE(f, entry);
        f->all->n--;
        query_free(f->query);
        absence_free(f->absence);
        request_free(f->context);
        sd_event_source_disable_unref(f->grant_timer);
        backend_unref(host_backend(f->host));
        free(f);
}

static void answer(Host *h, const HostCall *call, const WorkerEvent *e) {
        host_write(h, MESSAGE_RESULT, call, &event_layout, e);
}

static void refuse(Host *h, const HostCall *call, WorkerResult result, const char *why) {
        WorkerEvent e = { .result = result };

        ellipsize(e.message, sizeof(e.message), "%s", why);
        answer(h, call, &e);
}

static void on_resolved(const QueryResult *result, void *userdata) {
        static const WorkerResult results[] = { [RESOLVE_NOT_FOUND] = WORKER_NOT_FOUND,
                [RESOLVE_AMBIGUOUS] = WORKER_AMBIGUOUS,
                [RESOLVE_TWICE] = WORKER_AMBIGUOUS,
                [RESOLVE_FOUND] = WORKER_FOUND,
                [RESOLVE_UNREACHABLE] = WORKER_UNREACHABLE };
        WorkerEvent e = { .result = results[result->outcome] };
        char why[QUERY_SENTENCE_SIZE];
        InboundRequest *f = userdata;

        f->query = NULL;
        if (result->domain) {
                e.power = result->domain->power;
                e.migration = result->domain->migration;
                if (result->domain->saved)
                        memcpy(e.proof, WORKER_SAVED, sizeof(WORKER_SAVED));
                memcpy(e.name, result->domain->name, sizeof(e.name));
                memcpy(e.uuid, result->domain->uuid, sizeof(e.uuid));
                memcpy(e.labels, result->domain->labels, sizeof(e.labels));
                ellipsize(e.message, sizeof(e.message), "%s", result->last_error);
        } else if (result->outcome == RESOLVE_UNREACHABLE) {
                query_describe(result, why);
                ellipsize(e.message, sizeof(e.message), "%s", why);
        }
        answer(f->host, &f->call, &e);
        inbound_free(f);
}

static void send_list(InboundRequest *f, const WorkerRecord *listed, size_t n, const char *message) {
        WorkerEvent e = { .result = WORKER_OK, .n_records = (uint32_t) n };
        _cleanup_free_ WorkerRecord *records = calloc(n + 1, sizeof(*records));

        if (!records) {
                refuse(f->host, &f->call, WORKER_UNREACHABLE, "out of memory");
                return;
        }
        for (size_t i = 0; i < n; i++) {
                records[i] = listed[i];
                /* It shares its byte with `port`, which was made printable. */
                records[i].saved = listed[i].saved != 0;
                records[i].ungated = !policy_is_fenceable(f->all->dispatcher->rules.policy,
                        &(PolicyDomain){ listed[i].name, listed[i].uuid, list_labels_of(listed, n, i) });
        }
        host_write_list(f->host, &f->call, records, n);
        (void) snprintf(e.message, sizeof(e.message), "%s", message);
        if (f->survey)
                host_write_survey_result(f->host, &f->call, &e, f->all->dispatcher->rules.policy);
        else
                answer(f->host, &f->call, &e);
}

static void on_listed(const QueryResult *result, void *userdata) {
        InboundRequest *f = userdata;

        f->query = NULL;
        if (result->n_answered < result->n_asked)
                refuse(f->host, &f->call, WORKER_UNREACHABLE, result->last_error);
        else
                send_list(f, result->records, result->n_records, result->last_error);
        inbound_free(f);
}

static void send_ready(InboundRequest *f) {
        f->ready_due = !host_write_ready(f->host, &f->call);
}

void inbound_requests_resume(InboundRequests *all) {
        InboundRequest *f;

        LIST_FOREACH(f, &all->list, entry)
                if (f->ready_due)
                        send_ready(f);
}

static void on_absence_ready(void *userdata) {
        send_ready(userdata);
}

static void on_absence(const char *why, void *userdata) {
        InboundRequest *f = userdata;

        f->absence = NULL;
        refuse(f->host, &f->call, why ? WORKER_FAILED : WORKER_NOT_FOUND, why ? why : "");
        inbound_free(f);
}

static int prove_absence(InboundRequest *f, const TaskRequest *request) {
        Backends *here = &f->all->dispatcher->here;
        char uuid[1][WORKER_UUID_SIZE];

        if (!wire_is_uuid(request->target))
                return -EBADMSG;
        memcpy(uuid[0], request->target, sizeof(uuid[0]));
        if (request->lock_start)
                return absence_new_locked(here, NULL, uuid, 1, false, request->deadline_usec,
                        on_absence_ready, on_absence, f, &f->absence);

        return absence_new(
                here, uuid, 1, request->deadline_usec, on_absence_ready, on_absence, f, &f->absence);
}

static int query_local(InboundRequest *f, PeerMessage *l) {
        const Dispatcher *e = f->all->dispatcher;
        uint64_t now = event_now(e->event);
        PeerQuery q;

        if (!message_get(l, &query_layout, &q))
                return -EBADMSG;
        f->survey = message_get_extension(l, PEER_TAG_SURVEY, &(uint8_t){ 0 }, 0) > 0;
        const TaskRequest request = { .kind = (WorkerJobKind) q.kind,
                .target = q.kind == WORKER_JOB_LIST ? NULL : q.target,
                .labels = q.labels || (q.kind == WORKER_JOB_LIST && policy_uses_labels(e->rules.policy)),
                .survey = f->survey,
                .lock_start = q.lock_start,
                .deadline_usec = now + (q.left_usec < QUERY_USEC_MAX ? q.left_usec : QUERY_USEC_MAX) };
        switch (q.kind) {
        case WORKER_JOB_RESOLVE:
                return query_new(&e->here, &request, false, on_resolved, f, &f->query);
        case WORKER_JOB_LIST:
                return query_new(&e->here, &request, false, on_listed, f, &f->query);
        case WORKER_JOB_ABSENCE:
                return prove_absence(f, &request);
        default:
                return -EBADMSG;
        }
}

/* Synthesizes an event if the request ended without an operation: its reply was cached, or it was refused. */
static WorkerEvent event_of(const RequestResult *result) {
        WorkerEvent e = {};

        if (result->event)
                return *result->event;
        if (result->reply == REPLY_SUCCESS)
                e.result = result->request->action == ACTION_ON ? WORKER_ALREADY_ON : WORKER_ALREADY_FENCED;
        (void) snprintf(e.message, sizeof(e.message), "%s",
                result->reason                  ? result->reason
                : result->reply == REPLY_DENIED ? "the groups of this host do not allow it"
                                                : "request refused; see the journal there");
        return e;
}

static bool on_done(const RequestResult *result, void *userdata) {
        const WorkerEvent e = event_of(result);
        InboundRequest *f = userdata;

        f->context = NULL;
        answer(f->host, &f->call, &e);
        inbound_free(f);
        return true;
}

static void cancel(InboundRequest *f, const char *reason) {
        if (f->context && !request_has_started(f->context))
                f->context = request_cancel(f->context, reason);
        inbound_free(f);
}

/* A request that has started is not cancelled: the peer waits for its result. */
static void on_cancel(InboundRequest *f) {
        if (f->context && request_has_started(f->context))
                return;
        if (f->context)
                refuse(f->host, &f->call, WORKER_CANCELLED, "request cancelled before it started");
        cancel(f, "the forwarding host cancelled the request");
}

static int on_grant_timeout(sd_event_source *s, uint64_t usec, void *userdata) {
        static const char reason[] = "the grant of the forwarding host expired or did not arrive";
        InboundRequest *f = userdata;

        if (request_has_started(f->context))
                return 0;
        refuse(f->host, &f->call, WORKER_CANCELLED, reason);
        cancel(f, reason);
        return 0;
}

static void on_ready(void *userdata) {
        InboundRequest *f = userdata;

        request_grant(f->context, f->grant_expiry_usec);
        if (request_has_started(f->context))
                return;
        f->ready_usec = now_boottime();
        send_ready(f);
        f->grant_timer = sd_event_source_disable_unref(f->grant_timer);
        if (sd_event_add_time_relative(f->all->dispatcher->event, &f->grant_timer, CLOCK_MONOTONIC,
                    GRANT_WAIT_USEC, USEC_PER_MSEC, on_grant_timeout, f) < 0)
                log_warning("Failed to add the grant timer of a forwarded request.");
}

/* A grant was written no earlier than we asked for it, and a known time after the request. */
static void on_grant(const InboundRequest *f, const MessageHeader *head) {
        uint64_t written = f->sent_usec + (head->clock_usec - f->sent_peer_usec);

        request_grant(f->context, (written > f->ready_usec ? written : f->ready_usec) + GRANT_USEC);
}

static int execute(InboundRequest *f, const MessageHeader *head, PeerMessage *l) {
        Dispatcher *e = f->all->dispatcher;
        ForwardedRequest p = {};

        if (!message_get(l, &forwarded_request_layout, &p) ||
                !action_changes_power((Action) p.request.action) || !wire_is_uuid(p.request.uuid))
                return -EBADMSG;
        uint64_t now = now_boottime(), deadline = lease_deadline(&p.lease, f->all->incarnation);
        if (deadline <= now)
                return -ETIME;
        p.request.deadline_usec = event_now(e->event) + deadline - now;
        f->sent_usec = p.lease.written_usec;
        f->sent_peer_usec = head->clock_usec;
        f->grant_expiry_usec = p.granted ? f->sent_usec + GRANT_USEC : 0;
        memcpy(p.request.target, p.request.uuid, sizeof(p.request.uuid));
        return request_new_forwarded(e, &p.request, on_done, on_ready, f, &f->context);
}

static void begin(InboundRequests *all, Host *from, const MessageHeader *head, PeerMessage *l) {
        const HostCall call = { head->number, now_boottime() };
        InboundRequest *f = all->n < INBOUND_REQUESTS_MAX ? calloc(1, sizeof(*f)) : NULL;

        if (!f) {
                refuse(from, &call, WORKER_UNREACHABLE, "too many pending requests");
                return;
        }
        *f = (InboundRequest){ .all = all, .host = from, .call = call };
        backend_ref(host_backend(from));
        LIST_INSERT_HEAD(&all->list, f, entry);
        all->n++;
        int r = head->kind == MESSAGE_REQUEST ? execute(f, head, l) : query_local(f, l);
        if (r >= 0)
                return;
        refuse(from, &call, head->kind == MESSAGE_REQUEST ? WORKER_CANCELLED : WORKER_UNREACHABLE,
                r == -ETIME     ? "the request expired in transit"
                : r == -EBADMSG ? "malformed peer message"
                                : "too many pending requests");
        inbound_free(f);
}

void inbound_requests_receive(InboundRequests *all, Host *from, const MessageHeader *head, PeerMessage *l) {
        InboundRequest *f;

        LIST_FOREACH(f, &all->list, entry)
                if (f->host == from && f->call.number == head->number)
                        break;
        if (!f && (head->kind == MESSAGE_QUERY || head->kind == MESSAGE_REQUEST))
                begin(all, from, head, l);
        else if (f && f->absence && head->kind == MESSAGE_GRANT)
                absence_continue(f->absence);
        else if (f && f->context && head->kind == MESSAGE_GRANT)
                on_grant(f, head);
        else if (f && head->kind == MESSAGE_CANCEL)
                on_cancel(f);
}

/* Cancelling one request can free others, so the scan restarts. */
void inbound_requests_drop(InboundRequests *all, const Host *h) {
        InboundRequest *f;

        do {
                LIST_FOREACH(f, &all->list, entry)
                        if (f->host == h)
                                break;
                if (f)
                        cancel(f, "the forwarding host is no longer reachable");
        } while (f);
}

void inbound_requests_done(InboundRequests *all) {
        while (!LIST_EMPTY(&all->list))
                inbound_free(LIST_FIRST(&all->list));
}
