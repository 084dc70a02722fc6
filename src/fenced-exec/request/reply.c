/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/reply.h"
#include "intent-log.h"
#include "outcome.h"
#include "request/listing.h"

#include <stdio.h>
#include <string.h>

RequestContext *request_free(RequestContext *e) {
        if (!e)
                return NULL;
        LIST_REMOVE(e, entry);
        query_free(e->query);

        waiter_free(e->waiter);
        absence_free(e->absence);
        sd_event_source_disable_unref(e->later);
        sd_event_source_disable_unref(e->retry);
        policy_unref(e->then);
        free(e);
        return NULL;
}

void request_record(const RequestContext *e, AuditKind kind, const char *decision, const char *reason,
        const char *result, const char *proof) {
        fence_request_audit(e->all->audit, &e->request, kind, decision, reason, result, proof);
}

void request_record_denial(const RequestContext *e, const char *reason) {
        char text[sizeof((Reason){}.text) + 128];

        (void) snprintf(text, sizeof(text), "%s%s", reason,
                e->all->rules.outdated
                        ? ". But the files have changed since they were loaded; run systemctl "
                          "reload fence-virt-exec"
                        : "");
        request_record(e, AUDIT_DENIED, "deny", text, "denied", NULL);
}

RequestContext *request_cancel(RequestContext *e, const char *reason) {
        if (!e->later)
                request_record(e, AUDIT_CANCELLED, NULL, reason, "cancelled", NULL);
        return request_free(e);
}

/* For a forwarded request, the host that was asked has the last word. */
static bool has_fenced(const RequestContext *e, const RequestResult *result) {
        if (result->reply != REPLY_SUCCESS || !result->event || e->is_repeated ||
                e->where != &e->all->backends)
                return false;
        return outcome_is_termination((WorkerResult) result->event->result) ||
               (e->request.action == ACTION_REBOOT && result->event->result == WORKER_ALREADY_FENCED);
}

/* Only replies to power operations are cached. Any other reply is stale at once. */
void request_reply_with(RequestContext *e, RequestResult *result) {
        if (has_fenced(e, result))
                completed_request_write(e->all->completed_requests, &e->request, result->event, true);
        result->request = &e->request;
        bool delivered = e->done(result, e->userdata);

        if (e->allowed && action_changes_power((Action) e->request.action))
                reply_cache_add(&e->all->reply_cache, &e->request, result->reply, delivered,
                        event_now(e->all->event));
        request_free(e);
}

void request_reply(RequestContext *e, Reply reply) {
        request_reply_with(e, &(RequestResult){ .reply = reply });
}

static int on_later(sd_event_source *s, uint64_t usec, void *userdata) {
        RequestContext *e = userdata;

        request_reply(e, e->reply);
        return 0;
}

int request_reply_at(RequestContext *e, Reply reply, uint64_t usec) {
        e->reply = reply;
        return sd_event_add_time(e->all->event, &e->later, CLOCK_MONOTONIC, usec, 1, on_later, e);
}

void request_fail(RequestContext *e, const char *reason, const char *result) {
        request_record(e, AUDIT_FAILED, "allow", reason, result, NULL);
        request_reply_with(e, &(RequestResult){ .reply = REPLY_FAILURE, .reason = reason });
}

/* No instance of the domain is left, or none was running. */
void request_reply_off(RequestContext *e) {
        static const WorkerEvent off = { .result = WORKER_ALREADY_OFF,
                .power = POWER_OFF,
                .proof = "absence",
                .message = "It runs on no host of the cluster" };
        const WorkerEvent *event = e->killed.result ? &e->killed : &off;

        if (e->request.action == ACTION_STATUS) {
                request_record(e, AUDIT_DONE, "allow", off.message, "status-off", off.proof);
                request_reply(e, REPLY_OFF);
                return;
        }
        if (event == &off)
                outcome_record(e->all->audit, &e->request, event);
        request_reply_with(e, &(RequestResult){ .reply = REPLY_SUCCESS, .event = event });
}

void request_reply_status(RequestContext *e, const QueryResult *result, const char *allowed_by) {
        Outcome o = outcome_of_status(result->lookups[e->decision.index].power);

        request_record(e, o.kind, "allow", o.kind == AUDIT_FAILED ? result->last_error : allowed_by,
                o.result, NULL);
        request_reply(e, o.reply);
}

void request_reply_not_found(RequestContext *e, const CachedLocation *known, const char *hint) {
        static const WorkerEvent event = { .result = WORKER_NOT_FOUND };
        const char *reason = known && inventory_is_undefined(&e->all->inventory, &known->domain)
                                     ? "no host has this domain any more: it was undefined or renamed"
                                     : resolve_outcome_reason(RESOLVE_NOT_FOUND);

        /* With peers, another host may have it a moment later. */
        if (e->request.action == ACTION_STATUS && e->all->rules.settings->status_unknown_is_off &&
                !e->decision.has_peers) {
                request_record(
                        e, AUDIT_DONE, "allow", "no such domain; UnknownIsOff=yes", "status-off", NULL);
                request_reply(e, REPLY_OFF);
                return;
        }
        /* A remote backend may only be hiding it, and says how to correct that. */
        char hinted[2 * WORKER_MESSAGE_SIZE];
        if (hint[0] && backend_kind_is_remote(e->all->rules.settings->backend)) {
                (void) snprintf(hinted, sizeof(hinted), "%s. %.255s", reason, hint);
                reason = hinted;
        }
        request_record(e, AUDIT_FAILED, "allow", reason, "not-found", NULL);
        request_reply_with(e, &(RequestResult){ .reply = REPLY_FAILURE, .reason = reason, .event = &event });
}

void request_fail_unreachable(RequestContext *e, const QueryResult *result) {
        const Backend *b = result->backends[e->decision.index];
        QueryResult named = { .outcome = RESOLVE_UNREACHABLE, .last_error = result->last_error };
        char last_error[QUERY_ERROR_SIZE], sentence[QUERY_SENTENCE_SIZE], reason[2 * QUERY_SENTENCE_SIZE];

        /* The query reports the last failure, which may be that of another host. */
        if (b->remedy[0] && strncmp(named.last_error, b->address, strlen(b->address)) != 0) {
                (void) snprintf(last_error, sizeof(last_error), "%.250s: %s", b->address,
                        b->last_error[0] ? b->last_error : "does not answer");
                named.last_error = last_error;
        }
        query_describe(&named, sentence);
        (void) snprintf(reason, sizeof(reason), "%s%s%s%s",
                e->decision.killed ? "Killed, but a duplicate may be running: " : "", sentence,
                b->remedy[0] ? ". " : "", b->remedy);
        request_fail(e, reason, e->decision.killed ? "failed" : "unreachable");
}

void request_deny_in_time(RequestContext *e, const char *reason) {
        uint64_t passed = event_now(e->all->event) - e->began_usec;

        request_record_denial(e, reason);
        if (request_reply_at(e, REPLY_DENIED,
                    e->began_usec + (passed / REQUEST_GRID_USEC + 1) * REQUEST_GRID_USEC) < 0)
                request_reply(e, REPLY_DENIED);
}

void request_on_listed(const QueryResult *result, void *userdata) {
        RequestContext *e = userdata;
        QueryResult list = *result;
        _cleanup_free_ WorkerRecord *completed = NULL;
        _cleanup_free_ Record *records = NULL;
        char reason[QUERY_SENTENCE_SIZE];
        size_t n = 0;

        e->query = NULL;
        if (result->n_answered == 0) {
                request_fail(e, result->last_error, "unreachable");
                return;
        }

        completed = inventory_complete(&e->all->inventory, &list);
        if (list_build(list.records, list.n_records, e->then, e->all->rules.policy, &e->request.requester,
                    &records, &n) < 0) {
                request_fail(e, "failed to build the domain list", "failed");
                return;
        }
        (void) snprintf(reason, sizeof(reason), "%zu of %zu domains are shown%s%s", n,
                list_count(result->records, result->n_records),
                result->last_error[0] ? "; incomplete: " : "", result->last_error);
        request_record(e, AUDIT_DONE, "allow", reason, "listed", NULL);
        request_reply_with(e, &(RequestResult){ .reply = REPLY_LIST, .records = records, .n_records = n });
}
