/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/inbound.h"
#include "backends/absence.h"
#include "backends/query.h"
#include "basic/ellipsize.h"
#include "basic/log.h"
#include "peers/link/message.h"
#include "request/authorization.h"
#include "request/listing.h"
#include "request/node-disputes.h"
#include "request/witnesses.h"

#include <stdio.h>

/* Longer than any guest's timeout. */
#define QUERY_USEC_MAX (60 * USEC_PER_SEC)
/* How long a request may block its domain while it waits for the forwarding host's grant. */
#define GRANT_WAIT_USEC (3 * USEC_PER_SEC)
/* Lifetime of a grant from when it was sent. Later the requester may be gone, and the cancellation lost. */
#define GRANT_USEC USEC_PER_SEC

/*   QUERY    --> RESULT, or for a proof of absence: READY --> GRANT --> RESULT
 *   REQUEST  --> queued --> [READY --> GRANT] --> started --> RESULT. CANCEL ends it only before it has started */
struct InboundRequest {
        InboundRequests *owner;
        PeerBackend *peer;
        PeerCall call;
        Query *query;
        bool survey, macs, lock_start; /* see TaskRequest */
        bool ready_due;
        NodeClaim claim; /* of a lookup */
        char target[DOMAIN_NAME_SIZE];
        Absence *absence;
        RequestContext *context;
        Trace trace; /* of that request */
        uint64_t grant_expiry_usec; /* of the grant inside the request (CLOCK_BOOTTIME); 0: none */
        /* When the request was sent: by our clock at the earliest, and by the peer's */
        uint64_t sent_usec, sent_peer_usec;
        uint64_t ready_usec; /* when we asked for a grant */
        sd_event_source *grant_timer; /* ends the wait for that grant */
        LIST_ENTRY(InboundRequest) entry;
};

static void inbound_free(InboundRequest *inbound) {
        LIST_REMOVE(inbound, entry);
        inbound->owner->n--;
        query_free(inbound->query);
        absence_free(inbound->absence);
        request_free(inbound->context);
        sd_event_source_disable_unref(inbound->grant_timer);
        backend_unref(&inbound->peer->backend);
        free(inbound);
}

static void send_refusal(PeerBackend *peer, const PeerCall *call, WorkerResult result, const char *why) {
        WorkerEvent event = { .result = result };

        ellipsize(event.message, sizeof(event.message), "%s", why);
        peer_write_result(peer, call, &event);
}

static bool runs_on_asking_host(const InboundRequest *inbound, const char *word) {
        const Inventory *inventory = &inbound->owner->dispatcher->inventory;

        for (size_t i = 0; i < inventory->n; i++) {
                const KnownDomain *d = &inventory->list[i];

                if (d->node == inbound->peer->backend.node && d->flags & DOMAIN_RUNNING &&
                        policy_word_matches(word, &(PolicyDomain){ d->name, d->uuid, d->labels }))
                        return true;
        }
        return false;
}

/* True if the asking host runs both its own and our domain for the node. This host then neither executes nor proves anything. */
static bool concerns_only_asking_host(const InboundRequest *inbound) {
        const NodeNames names =
                node_names_for(inbound->owner->dispatcher->rules.policy, &inbound->claim.requester);
        NodeTarget ours;

        return node_find_target(&names, inbound->claim.node, &ours, &(Reason){}) &&
               runs_on_asking_host(inbound, inbound->target) && runs_on_asking_host(inbound, ours.text);
}

/* The asking host may have been down when the sighting was made. */
static bool has_seen_otherwise(
        const InboundRequest *inbound, const PolicyDomain *domain, Reason *ret_reason) {
        const Sighting *s = sightings_object(&inbound->owner->dispatcher->sightings,
                &(SightingTarget){ *domain, inbound->claim.node }, clock_usec(CLOCK_REALTIME));
        char text[SIGHTING_TEXT_SIZE];

        if (!s)
                return false;
        sighting_describe(s, text);
        ellipsize(ret_reason->text, sizeof(ret_reason->text), "%s", text);
        return true;
}

/* A domain that this host has never heard of is judged by the text alone. */
static bool disputes_claim(const InboundRequest *inbound, const Lookup *found, Reason *ret_reason) {
        const Dispatcher *dispatcher = inbound->owner->dispatcher;
        CachedLocation known;

        if (!inbound->claim.node[0])
                return false;
        if (!found && inventory_find(&dispatcher->inventory, inbound->target, &known))
                found = &known.domain;
        const PolicyDomain domain = found ? policy_domain_of(found) : policy_domain_of_text(inbound->target);
        bool is_disputed = node_is_disputed(dispatcher->rules.policy, &inbound->claim, &domain, ret_reason);
        node_dispute_set(
                dispatcher->rules.policy, inbound->peer->backend.node, &inbound->claim, is_disputed);
        return (is_disputed && !concerns_only_asking_host(inbound)) ||
               has_seen_otherwise(inbound, &domain, ret_reason);
}

static void on_resolved(const QueryResult *result, void *userdata) {
        static const WorkerResult results[] = { [RESOLVE_NOT_FOUND] = WORKER_NOT_FOUND,
                [RESOLVE_AMBIGUOUS] = WORKER_AMBIGUOUS,
                [RESOLVE_TWICE] = WORKER_AMBIGUOUS,
                [RESOLVE_FOUND] = WORKER_FOUND,
                [RESOLVE_UNREACHABLE] = WORKER_UNREACHABLE };
        WorkerEvent event = { .job = WORKER_JOB_RESOLVE, .result = results[result->outcome] };
        InboundRequest *inbound = userdata;

        inbound->query = NULL;
        Reason dispute;
        if (disputes_claim(inbound, result->domain, &dispute)) {
                send_refusal(inbound->peer, &inbound->call, WORKER_AMBIGUOUS, dispute.text);
                inbound_free(inbound);
                return;
        }
        for (size_t i = 0; i < result->n_asked; i++)
                event.resolve.started_msec = event.resolve.started_msec ?: result->lookups[i].started_msec;
        if (result->domain) {
                event.power = result->domain->power;
                event.resolve.may_have_twin = result->domain->migration;
                event.resolve.is_saved = result->domain->saved;
                event.resolve.is_executing = result->domain->is_executing;
                memcpy(event.name, result->domain->name, sizeof(event.name));
                memcpy(event.uuid, result->domain->uuid, sizeof(event.uuid));
                memcpy(event.labels, result->domain->labels, sizeof(event.labels));
                event.n_records = inbound->macs ? (uint32_t) result->n_records : 0;
        }
        /* Only the error: the asking host says what follows from it. */
        if (result->domain || result->outcome == RESOLVE_UNREACHABLE)
                ellipsize(event.message, sizeof(event.message), "%s", result->last_error);
        peer_write_list(inbound->peer, &inbound->call, &event, result->records, NULL);
        inbound_free(inbound);
}

static void send_list(InboundRequest *inbound, const WorkerRecord *listed, size_t n, const char *message) {
        WorkerEvent event = { .job = WORKER_JOB_LIST, .result = WORKER_OK, .n_records = (uint32_t) n };
        _cleanup_free_ WorkerRecord *records = calloc(n + 1, sizeof(*records));

        if (!records) {
                send_refusal(inbound->peer, &inbound->call, WORKER_UNREACHABLE, "out of memory");
                return;
        }
        for (size_t i = 0; i < n; i++) {
                records[i] = listed[i];
                records[i].ungated = !policy_is_fenceable(
                        inbound->owner->dispatcher->rules.policy, RECORD_DOMAIN(&listed[i]));
        }
        ellipsize(event.message, sizeof(event.message), "%s", message);
        peer_write_list(inbound->peer, &inbound->call, &event, records,
                inbound->survey ? inbound->owner->dispatcher->rules.policy : NULL);
}

static void on_listed(const QueryResult *result, void *userdata) {
        InboundRequest *inbound = userdata;

        inbound->query = NULL;
        if (result->n_answered < result->n_asked)
                send_refusal(inbound->peer, &inbound->call, WORKER_UNREACHABLE, result->last_error);
        else
                send_list(inbound, result->records, result->n_records, result->last_error);
        inbound_free(inbound);
}

static void send_ready(InboundRequest *inbound) {
        inbound->ready_due = !peer_write_ready(inbound->peer, &inbound->call);
}

void inbound_requests_resume(InboundRequests *requests) {
        InboundRequest *inbound;

        LIST_FOREACH(inbound, &requests->list, entry)
                if (inbound->ready_due)
                        send_ready(inbound);
}

static void on_absence_ready(void *userdata) {
        send_ready(userdata);
}

static void on_absence(const char *why, void *userdata) {
        InboundRequest *inbound = userdata;

        inbound->absence = NULL;
        if (inbound->lock_start && !why)
                granted_locks_note(inbound->owner->locks, inbound->target, inbound->peer->backend.node);
        send_refusal(inbound->peer, &inbound->call, why ? WORKER_FAILED : WORKER_NOT_FOUND, why ? why : "");
        inbound_free(inbound);
}

static int prove_absence(InboundRequest *inbound, const TaskRequest *request) {
        Backends *local = &inbound->owner->dispatcher->local;
        char uuid[1][WORKER_UUID_SIZE];

        if (!wire_is_uuid(request->target))
                return -EBADMSG;
        memcpy(uuid[0], request->target, sizeof(uuid[0]));
        COPY_STRING(inbound->target, uuid[0]);
        inbound->lock_start = request->lock_start;
        const AbsenceRequest proof = { .trace = request->trace,
                .uuids = uuid,
                .n_uuids = 1,
                .deadline_usec = request->deadline_usec,
                .lock_start = request->lock_start,
                .fence = request->fence,
                .ready = on_absence_ready,
                .done = on_absence,
                .userdata = inbound };
        return absence_new(local, &proof, &inbound->absence);
}

/* They were made a moment ago, and the peer's clock may differ. */
static void adopt_sightings(Dispatcher *dispatcher, PeerMessage *m) {
        PeerSightings told = {};

        if (message_get_extension(m, PEER_TAG_FIRST_HAND, &(uint8_t){ 0 }, 0) > 0 &&
                message_get_sightings(m, &told) > 0) {
                for (size_t i = 0; i < told.found.n; i++)
                        told.found.list[i].usec = clock_usec(CLOCK_REALTIME);
                witnesses_add(dispatcher, &told.requester, &told.found);
        }
        sightings_done(&told.found);
}

static int start_query(InboundRequest *inbound, PeerMessage *m) {
        Dispatcher *dispatcher = inbound->owner->dispatcher;
        uint64_t now = event_now(dispatcher->event);
        PeerQuery query;

        if (!message_get_query(m, &query))
                return -EBADMSG;
        inbound->survey = message_get_extension(m, PEER_TAG_SURVEY, &(uint8_t){ 0 }, 0) > 0;
        inbound->macs = message_get_extension(m, PEER_TAG_MACS, &(uint8_t){ 0 }, 0) > 0;
        const TaskRequest request = { .kind = (WorkerJobKind) query.kind,
                .trace = message_get_trace(m),
                .target = query.kind == WORKER_JOB_LIST ? NULL : query.target,
                .labels = query.labels ||
                          (query.kind == WORKER_JOB_LIST && policy_uses_labels(dispatcher->rules.policy)),
                .survey = inbound->survey,
                .macs = inbound->macs,
                .lock_start = query.lock_start,
                .fence = message_get_fence(m),
                .deadline_usec =
                        now + (query.left_usec < QUERY_USEC_MAX ? query.left_usec : QUERY_USEC_MAX) };
        trace_log(request.trace, "Received a query from %s.", inbound->peer->backend.address);
        switch (query.kind) {
        case WORKER_JOB_RESOLVE:
                COPY_STRING(inbound->target, query.target);
                adopt_sightings(dispatcher, m);
                if (message_get_claim(m, &inbound->claim) < 0)
                        return -EBADMSG;
                return query_new(&dispatcher->local, &request, false, on_resolved, inbound, &inbound->query);
        case WORKER_JOB_LIST:
                return query_new(&dispatcher->local, &request, false, on_listed, inbound, &inbound->query);
        case WORKER_JOB_ABSENCE:
                return prove_absence(inbound, &request);
        default:
                return -EBADMSG;
        }
}

/* Synthesizes an event if the request ended without an operation: its reply was cached, or it was refused. */
static WorkerEvent event_of(const RequestResult *result) {
        WorkerEvent event = result->event ? *result->event : (WorkerEvent){};

        event.job = WORKER_JOB_ACT;
        if (result->event)
                return event;
        if (result->reply == REPLY_SUCCESS)
                event.result =
                        result->request->action == ACTION_ON ? WORKER_ALREADY_ON : WORKER_ALREADY_FENCED;
        ellipsize(event.message, sizeof(event.message), "%s",
                result->reason                  ? result->reason
                : result->reply == REPLY_DENIED ? "the groups of this host do not allow it"
                                                : "request refused; see the journal there");
        return event;
}

static bool on_done(const RequestResult *result, void *userdata) {
        const WorkerEvent event = event_of(result);
        InboundRequest *inbound = userdata;

        inbound->context = NULL;
        peer_write_result(inbound->peer, &inbound->call, &event);
        inbound_free(inbound);
        return true;
}

static void inbound_cancel(InboundRequest *inbound, const char *reason) {
        if (inbound->context && !request_has_started(inbound->context))
                inbound->context = request_cancel(inbound->context, reason);
        inbound_free(inbound);
}

/* A request that has started is not cancelled: the peer waits for its result. */
static void on_cancel(InboundRequest *inbound) {
        if (inbound->context && request_has_started(inbound->context))
                return;
        if (inbound->context)
                send_refusal(inbound->peer, &inbound->call, WORKER_CANCELLED,
                        "request cancelled before it started");
        inbound_cancel(inbound, "the forwarding host cancelled the request");
}

static int on_grant_timeout(sd_event_source *s, uint64_t usec, void *userdata) {
        static const char reason[] = "the grant of the forwarding host expired or did not arrive";
        InboundRequest *inbound = userdata;

        if (request_has_started(inbound->context))
                return 0;
        send_refusal(inbound->peer, &inbound->call, WORKER_CANCELLED, reason);
        inbound_cancel(inbound, reason);
        return 0;
}

static void on_ready(void *userdata) {
        InboundRequest *inbound = userdata;

        request_grant(inbound->context, inbound->grant_expiry_usec);
        if (request_has_started(inbound->context))
                return;
        trace_log(inbound->trace, "Waiting for the grant of %s.", inbound->peer->backend.address);
        inbound->ready_usec = now_boottime();
        send_ready(inbound);
        inbound->grant_timer = sd_event_source_disable_unref(inbound->grant_timer);
        if (sd_event_add_time_relative(inbound->owner->dispatcher->event, &inbound->grant_timer,
                    CLOCK_MONOTONIC, GRANT_WAIT_USEC, USEC_PER_MSEC, on_grant_timeout, inbound) < 0)
                log_warning("Failed to add the grant timer of a forwarded request.");
}

/* A grant was written no earlier than we asked for it, and a known time after the request. */
static void on_grant(const InboundRequest *inbound, const MessageHeader *head) {
        uint64_t written = inbound->sent_usec + (head->clock_usec - inbound->sent_peer_usec);

        request_grant(inbound->context,
                (written > inbound->ready_usec ? written : inbound->ready_usec) + GRANT_USEC);
}

static int start_request(InboundRequest *inbound, const MessageHeader *head, PeerMessage *m) {
        Dispatcher *dispatcher = inbound->owner->dispatcher;
        ForwardedRequest forwarded = {};

        if (!message_get(m, &forwarded_request_layout, &forwarded) ||
                !action_changes_power((Action) forwarded.request.action) ||
                !wire_is_uuid(forwarded.request.uuid))
                return -EBADMSG;
        forwarded.request.traced = message_get_trace(m).forced;
        forwarded.request.was_reboot = message_get_fence(m) == ACTION_REBOOT;
        forwarded.request.wants_early_reply =
                message_get_extension(m, PEER_TAG_EARLY_REPLY, &(uint8_t){ 0 }, 0) > 0;
        inbound->trace = fence_request_trace(&forwarded.request);
        trace_log(inbound->trace, "Received \"%s %s\" from the host %s.",
                action_to_string((Action) forwarded.request.action), forwarded.request.uuid,
                inbound->peer->backend.address);
        uint64_t now = now_boottime(),
                 deadline = lease_deadline(&forwarded.lease, inbound->owner->incarnation);
        if (deadline <= now)
                return -ETIME;
        forwarded.request.deadline_usec = event_now(dispatcher->event) + deadline - now;
        inbound->sent_usec = forwarded.lease.written_usec;
        inbound->sent_peer_usec = head->clock_usec;
        inbound->grant_expiry_usec = forwarded.granted ? inbound->sent_usec + GRANT_USEC : 0;
        memcpy(forwarded.request.target, forwarded.request.uuid, sizeof(forwarded.request.uuid));
        return request_new_forwarded(
                dispatcher, &forwarded.request, on_done, on_ready, inbound, &inbound->context);
}

static void inbound_start(
        InboundRequests *requests, PeerBackend *from, const MessageHeader *head, PeerMessage *m) {
        const PeerCall call = { head->number, now_boottime() };
        InboundRequest *inbound = requests->n < INBOUND_REQUESTS_MAX ? calloc(1, sizeof(*inbound)) : NULL;

        if (!inbound) {
                send_refusal(from, &call, WORKER_UNREACHABLE, "too many pending requests");
                return;
        }
        *inbound = (InboundRequest){ .owner = requests, .peer = from, .call = call };
        backend_ref(&from->backend);
        LIST_INSERT_HEAD(&requests->list, inbound, entry);
        requests->n++;
        int r = head->kind == MESSAGE_REQUEST ? start_request(inbound, head, m) : start_query(inbound, m);
        if (r >= 0)
                return;
        send_refusal(from, &call, head->kind == MESSAGE_REQUEST ? WORKER_CANCELLED : WORKER_UNREACHABLE,
                r == -ETIME     ? "the request expired in transit"
                : r == -EBADMSG ? "malformed peer message"
                                : "too many pending requests");
        inbound_free(inbound);
}

void inbound_requests_receive(
        InboundRequests *requests, PeerBackend *from, const MessageHeader *head, PeerMessage *m) {
        InboundRequest *inbound;

        LIST_FOREACH(inbound, &requests->list, entry)
                if (inbound->peer == from && inbound->call.number == head->number)
                        break;
        if (!inbound && (head->kind == MESSAGE_QUERY || head->kind == MESSAGE_REQUEST))
                inbound_start(requests, from, head, m);
        else if (inbound && inbound->absence && head->kind == MESSAGE_GRANT)
                absence_continue(inbound->absence);
        else if (inbound && inbound->context && head->kind == MESSAGE_GRANT)
                on_grant(inbound, head);
        else if (inbound && head->kind == MESSAGE_CANCEL)
                on_cancel(inbound);
}

/* Cancelling one request can free others, so the scan restarts. */
void inbound_requests_drop(InboundRequests *requests, const PeerBackend *peer) {
        InboundRequest *inbound;

        do {
                LIST_FOREACH(inbound, &requests->list, entry)
                        if (inbound->peer == peer)
                                break;
                if (inbound)
                        inbound_cancel(inbound, "the forwarding host is no longer reachable");
        } while (inbound);
}

void inbound_requests_done(InboundRequests *requests) {
        while (!LIST_EMPTY(&requests->list))
                inbound_free(LIST_FIRST(&requests->list));
}
