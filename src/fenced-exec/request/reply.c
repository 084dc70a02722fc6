/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/reply.h"
#include "request/listing.h"
#include "request/node-check.h"
#include "worker/intent-log.h"
#include "worker/outcome.h"

#include <stdio.h>

void reply_cache_add(
        ReplyCache *cache, const FenceRequest *request, Reply reply, bool delivered, uint64_t now_usec) {
        ReplyCacheEntry *entry = &cache->entries[cache->next];

        *entry = (ReplyCacheEntry){ .usec = now_usec, .delivered = delivered, .reply = reply };
        memcpy(entry->idempotency_key, request->idempotency_key, sizeof(entry->idempotency_key));
        cache->next = (cache->next + 1) % REPLY_CACHE_MAX;
}

/* Scans from the newest entry to the first expired one. */
const ReplyCacheEntry *reply_cache_find(
        const ReplyCache *cache, const FenceRequest *request, uint64_t now_usec) {
        for (size_t i = 1; i <= REPLY_CACHE_MAX; i++) {
                const ReplyCacheEntry *entry =
                        &cache->entries[(cache->next + REPLY_CACHE_MAX - i) % REPLY_CACHE_MAX];

                if (entry->usec == 0 || entry->usec + REPLY_CACHE_USEC < now_usec)
                        return NULL;
                if (memcmp(entry->idempotency_key, request->idempotency_key,
                            sizeof(entry->idempotency_key)) == 0)
                        return entry;
        }
        return NULL;
}

RequestContext *request_free(RequestContext *request) {
        if (!request)
                return NULL;
        LIST_REMOVE(request, entry);
        query_free(request->query);
        query_free(request->kept_lookup);
        node_check_free(request->node_check);
        free(request->report);
        waiter_free(request->waiter);
        absence_free(request->proof);
        absence_free(request->start_lock);
        sd_event_source_disable_unref(request->reply_timer);
        sd_event_source_disable_unref(request->retry_timer);
        free(request->unchecked.list);
        conf_list_done(&request->unlisted);
        policy_unref(request->initial_policy);
        free(request);
        return NULL;
}

void request_set_state(RequestContext *request, RequestState state) {
        static const char *const names[] = { [REQUEST_NEW] = "new",
                [REQUEST_LOCATING] = "locating",
                [REQUEST_PAUSED] = "paused",
                [REQUEST_OPERATING] = "operating",
                [REQUEST_LOCKING] = "locking",
                [REQUEST_PROVING] = "proving",
                [REQUEST_PROVEN] = "proven",
                [REQUEST_DELAYED] = "delayed",
                [REQUEST_ANSWERED] = "answered" };
        RequestState old = TAKE(request->state, state);

        assert(old != REQUEST_ANSWERED);
        assert(old != REQUEST_DELAYED || state == REQUEST_ANSWERED);
        assert(state != REQUEST_LOCKING || old == REQUEST_OPERATING);
        assert(state != REQUEST_PROVEN || old == REQUEST_PROVING);
        if (state != old)
                trace_request(&request->fence, "State: %s -> %s.", names[old], names[state]);
}

void request_record(const RequestContext *request, AuditKind kind, const char *decision, const char *reason,
        const char *result, const char *proof) {
        assert(kind != AUDIT_DENIED && kind != AUDIT_FAILED && kind != AUDIT_CANCELLED);
        if (request->origin != REQUEST_UNRECORDED)
                fence_request_audit(request->dispatcher->audit, &request->fence, kind, decision, reason,
                        result, proof, FENCE_CAUSE_NONE);
}

typedef struct Failure {
        AuditKind kind;
        const char *decision, *result;
} Failure;

static Failure failure_of(FenceCause cause) {
        switch (cause) {
        case FENCE_CAUSE_NO_GROUP:
        case FENCE_CAUSE_NO_ACTION:
        case FENCE_CAUSE_PROTECTED:
        case FENCE_CAUSE_UNKNOWN_NODE:
        case FENCE_CAUSE_UNKNOWN_DOMAIN:
        case FENCE_CAUSE_NODE_CONFLICT:
        case FENCE_CAUSE_RATE_LIMIT:
                return (Failure){ AUDIT_DENIED, "deny", "denied" };
        case FENCE_CAUSE_UNIDENTIFIED:
                return (Failure){ AUDIT_FAILED, NULL, "failed" };
        case FENCE_CAUSE_NOT_FOUND:
                return (Failure){ AUDIT_FAILED, "allow", "not-found" };
        case FENCE_CAUSE_AMBIGUOUS:
        case FENCE_CAUSE_DISPUTED:
        case FENCE_CAUSE_WRONG_NODE:
                return (Failure){ AUDIT_FAILED, "allow", "ambiguous" };
        case FENCE_CAUSE_UNREACHABLE:
                return (Failure){ AUDIT_FAILED, "allow", "unreachable" };
        case FENCE_CAUSE_TIMEOUT:
                return (Failure){ AUDIT_CANCELLED, NULL, "cancelled" };
        case FENCE_CAUSE_REQUESTER_FENCED:
                return (Failure){ AUDIT_FAILED, "allow", "cancelled" };
        default:
                return (Failure){ AUDIT_FAILED, "allow", "failed" };
        }
}

/* summary: the reason without its advice, or NULL if it has none. */
static void record_failure(
        const RequestContext *request, FenceCause cause, const char *reason, const char *summary) {
        const Failure failure = failure_of(cause);
        AuditRecord record = fence_request_record(&request->fence, failure.kind, reason);

        assert(cause != FENCE_CAUSE_NONE);
        record.decision = failure.decision;
        record.result = failure.result;
        record.summary = summary;
        /* Only the host that was asked learns whether a later attempt succeeds, so the status of this one must not show the failure. */
        if (request->origin != REQUEST_FORWARDED || cause == FENCE_CAUSE_NO_GROUP)
                record.cause = cause;
        if (request->origin != REQUEST_UNRECORDED)
                audit_write(request->dispatcher->audit, &record, now_boottime());
}

void request_record_failure(const RequestContext *request, FenceCause cause, const char *reason) {
        record_failure(request, cause, reason, NULL);
}

static FenceCause cause_of_denial(const RequestContext *request, const Reason *reason, bool is_known) {
        if (reason->by_never)
                return FENCE_CAUSE_PROTECTED;
        if (reason->group[0])
                return FENCE_CAUSE_NO_ACTION;
        if (reason->by_nodes || (!is_known && request->node.is_target))
                return FENCE_CAUSE_UNKNOWN_NODE;
        return is_known ? FENCE_CAUSE_NO_GROUP : FENCE_CAUSE_UNKNOWN_DOMAIN;
}

void request_record_denial(const RequestContext *request, const Reason *reason, bool is_known) {
        FenceCause cause = cause_of_denial(request, reason, is_known);
        char summary[sizeof(reason->text) + 64], text[sizeof(summary) + 64];

        if (!request->dispatcher->rules.outdated) {
                request_record_failure(request, cause, reason->text);
                return;
        }
        (void) snprintf(summary, sizeof(summary), "%s. But the files have changed since they were loaded",
                reason->text);
        (void) snprintf(text, sizeof(text), "%s; run systemctl reload fence-virt-exec", summary);
        record_failure(request, cause, text, summary);
}

RequestContext *request_cancel(RequestContext *request, const char *reason) {
        if (request->state != REQUEST_DELAYED)
                request_record_failure(request, FENCE_CAUSE_TIMEOUT, reason);
        return request_free(request);
}

/* For a forwarded request, the host that was asked has the last word. */
static bool has_fenced(const RequestContext *request, const RequestResult *result) {
        if (result->reply != REPLY_SUCCESS || !result->event || request->is_repeated ||
                request->origin == REQUEST_FORWARDED)
                return false;
        return outcome_is_termination((WorkerResult) result->event->result) ||
               (request->fence.action == ACTION_REBOOT && result->event->result == WORKER_ALREADY_FENCED);
}

static const char *describe_reply(Reply reply) {
        switch (reply) {
        case REPLY_SUCCESS:
                return "success";
        case REPLY_OFF:
                return "off";
        case REPLY_DENIED:
                return "denied";
        case REPLY_LIST:
                return "the list";
        default:
                break;
        }
        return "failure";
}

/* Only replies to power operations are cached. Any other reply is stale at once. */
void request_reply_with(RequestContext *request, RequestResult *result) {
        Dispatcher *dispatcher = request->dispatcher;

        request_set_state(request, REQUEST_ANSWERED);
        if (has_fenced(request, result))
                completed_request_write(
                        dispatcher->completed_requests, &request->fence, result->event, true);
        trace_request(&request->fence, "Replying: %s.", describe_reply(result->reply));
        result->request = &request->fence;
        bool delivered = request->done(result, request->userdata);

        if (request->allowed && action_changes_power((Action) request->fence.action))
                reply_cache_add(&dispatcher->reply_cache, &request->fence, result->reply, delivered,
                        event_now(dispatcher->event));
        request_free(request);
}

void request_reply(RequestContext *request, Reply reply) {
        request_reply_with(request, &(RequestResult){ .reply = reply });
}

static int on_reply_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        RequestContext *request = userdata;

        request_reply(request, request->reply);
        return 0;
}

int request_reply_at(RequestContext *request, Reply reply, uint64_t usec) {
        assert(reply == REPLY_FAILURE || reply == REPLY_DENIED);
        request_set_state(request, REQUEST_DELAYED);
        request->reply = reply;
        return sd_event_add_time(request->dispatcher->event, &request->reply_timer, CLOCK_MONOTONIC, usec, 1,
                on_reply_timer, request);
}

void request_fail(RequestContext *request, const char *reason, FenceCause cause) {
        request_record_failure(request, cause, reason);
        request_reply_with(request, &(RequestResult){ .reply = REPLY_FAILURE, .reason = reason });
}

void request_refuse(RequestContext *request, const Objection *objection) {
        char reason[sizeof(objection->text) + 128];

        (void) snprintf(reason, sizeof(reason), "%s. %s", objection->text, objection->advice);
        record_failure(request, objection->cause, reason, objection->text);
        request_reply_with(request, &(RequestResult){ .reply = REPLY_FAILURE, .reason = reason });
}

/* Otherwise the history would not say why a guest that has died with its host was "already" off. */
static void record_absence(const RequestContext *request, WorkerEvent event) {
        for (size_t i = 0; i < request->backends->n; i++) {
                const Backend *b = request->backends->list[i];
                size_t n = strlen(event.message);

                if (b->off)
                        (void) snprintf(event.message + n, sizeof(event.message) - n,
                                "; the guests of %s count as off", b->address);
        }
        outcome_record(request->dispatcher->audit, &request->fence, &event);
}

/* No instance of the domain is left, or none was running. */
void request_reply_off(RequestContext *request) {
        static const WorkerEvent off = { .result = WORKER_ALREADY_OFF,
                .power = POWER_OFF,
                .act.proof = "absence",
                .message = "It runs on no host of the cluster" };
        const WorkerEvent *event = request->termination.result ? &request->termination : &off;

        assert(request->state == REQUEST_PROVEN || request->termination.result != 0);
        if (request->fence.action == ACTION_STATUS) {
                request_record(request, AUDIT_DONE, "allow", off.message, "status-off", off.act.proof);
                request_reply(request, REPLY_OFF);
                return;
        }
        if (event == &off)
                record_absence(request, off);
        request_reply_with(request, &(RequestResult){ .reply = REPLY_SUCCESS, .event = event });
}

void request_reply_status(RequestContext *request, const QueryResult *result, const char *allowed_by) {
        Outcome outcome = outcome_of_status(result->lookups[request->decision.index].power);

        if (outcome.kind == AUDIT_FAILED)
                fence_request_audit(request->dispatcher->audit, &request->fence, outcome.kind, "allow",
                        result->last_error, outcome.result, NULL, FENCE_CAUSE_UNPROVEN);
        else
                request_record(request, outcome.kind, "allow", allowed_by, outcome.result, NULL);
        request_reply(request, outcome.reply);
}

void request_reply_not_found(RequestContext *request, const CachedLocation *known, const char *hint) {
        static const WorkerEvent event = { .result = WORKER_NOT_FOUND };
        const char *reason = known && inventory_is_undefined(&request->dispatcher->inventory, &known->domain)
                                     ? "no host has this domain any more: it was undefined or renamed"
                                     : resolve_outcome_reason(RESOLVE_NOT_FOUND);

        /* With peers, another host may have it a moment later. */
        if (request->fence.action == ACTION_STATUS &&
                request->dispatcher->rules.settings->status_unknown_is_off && !request->decision.has_peers) {
                request_record(request, AUDIT_DONE, "allow", "no such domain; UnknownIsOff=yes",
                        "status-off", NULL);
                request_reply(request, REPLY_OFF);
                return;
        }
        /* A remote backend may only be hiding it, and says how to correct that. */
        char hinted[QUERY_SENTENCE_SIZE];
        const char *summary = NULL;
        if (hint[0] && backend_kind_is_remote(request->dispatcher->rules.settings->backend)) {
                (void) snprintf(hinted, sizeof(hinted), "%s. %s", reason, hint);
                summary = TAKE(reason, hinted);
        }
        record_failure(request, FENCE_CAUSE_NOT_FOUND, reason, summary);
        request_reply_with(
                request, &(RequestResult){ .reply = REPLY_FAILURE, .reason = reason, .event = &event });
}

void request_fail_unreachable(RequestContext *request, const QueryResult *result) {
        const Backend *backend = result->backends[request->decision.index];
        QueryResult named = { .outcome = RESOLVE_UNREACHABLE, .last_error = result->last_error };
        char last_error[QUERY_ERROR_SIZE], sentence[QUERY_SENTENCE_SIZE], summary[sizeof(sentence) + 64],
                reason[sizeof(summary) + 2 + sizeof(backend->remedy)];

        /* The query reports the last failure, which may be that of another host. */
        if (backend->remedy[0] && !starts_with(named.last_error, backend->address)) {
                (void) snprintf(last_error, sizeof(last_error), "%.250s: %s", backend->address,
                        backend->last_error[0] ? backend->last_error : "does not answer");
                named.last_error = last_error;
        }
        query_describe(&named, sentence);
        (void) snprintf(summary, sizeof(summary), "%s%s",
                request->decision.killed ? "Killed, but a duplicate may be running: " : "", sentence);
        (void) snprintf(
                reason, sizeof(reason), "%s%s%s", summary, backend->remedy[0] ? ". " : "", backend->remedy);
        record_failure(request, request->decision.killed ? FENCE_CAUSE_UNPROVEN : FENCE_CAUSE_UNREACHABLE,
                reason, backend->remedy[0] ? summary : NULL);
        request_reply_with(request, &(RequestResult){ .reply = REPLY_FAILURE, .reason = reason });
}

void request_deny_delayed(RequestContext *request, const Reason *reason, bool is_known) {
        uint64_t passed = event_now(request->dispatcher->event) - request->start_usec;
        uint64_t delay = (passed / REQUEST_GRID_USEC + 1) * REQUEST_GRID_USEC;

        request_record_denial(request, reason, is_known);
        if (request_reply_at(request, REPLY_DENIED, request->start_usec + delay) < 0)
                request_reply(request, REPLY_DENIED);
}

void request_reply_list(const QueryResult *result, void *userdata) {
        RequestContext *request = userdata;
        QueryResult list = *result;
        _cleanup_free_ WorkerRecord *completed = NULL;
        _cleanup_free_ Record *records = NULL;
        char reason[QUERY_SENTENCE_SIZE];
        size_t n = 0;

        request->query = NULL;
        if (result->n_answered == 0) {
                request_fail(request, result->last_error, FENCE_CAUSE_UNREACHABLE);
                return;
        }

        if (inventory_complete(&request->dispatcher->inventory, &list, &completed) < 0 ||
                list_build(list.records, list.n_records, request->initial_policy,
                        request->dispatcher->rules.policy, &request->fence.requester,
                        request->node.is_target ? LIST_NODES : LIST_DOMAINS, &records, &n) < 0) {
                request_fail(request, "failed to build the domain list", FENCE_CAUSE_BUSY);
                return;
        }
        (void) snprintf(reason, sizeof(reason), "%zu of %zu domains are shown%s%s%s", n, list.n_records,
                completed ? "; some are known only from the inventory" : "",
                result->last_error[0] ? "; incomplete: " : "", result->last_error);
        request_record(request, AUDIT_DONE, "allow", reason, "listed", NULL);
        request_reply_with(
                request, &(RequestResult){ .reply = REPLY_LIST, .records = records, .n_records = n });
}
