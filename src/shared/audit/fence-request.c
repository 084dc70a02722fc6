/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "audit/fence-request.h"

Trace fence_request_trace(const FenceRequest *request) {
        Trace trace = { .forced = request->traced };

        memcpy(trace.id, request->id, sizeof(trace.id));
        return trace;
}

void fence_request_set_trace(FenceRequest *request, Trace trace) {
        memcpy(request->id, trace.id, sizeof(request->id));
        request->traced = trace.forced;
}

const char *requester_uuid(const Requester *r) {
        return r->likely_uuid[0] ? r->likely_uuid : r->uuid;
}

AuditRecord fence_request_record(const FenceRequest *request, AuditKind kind, const char *reason) {
        const Requester *requester = &request->requester;
        AuditRecord record = {
                .kind = kind,
                .listener = requester->transport,
                .source = requester->source,
                .source_uuid = requester_uuid(requester),
                .source_port = requester->port,
                .key = requester->key,
                .key_file = requester->key_file,
                .protocol = requester->protocol,
                .action = action_to_string((Action) request->action),
                .target = request->name[0] ? request->name : request->target,
                .target_uuid = request->uuid,
                .reason = reason,
                .backend = request->backend,
                .unproven = kind == AUDIT_CANCELLED && request->deadline_usec == 0,
                .duration_usec = now_boottime() - request->received_usec,
        };

        memcpy(record.request_id, request->id, sizeof(record.request_id));
        return record;
}

void fence_request_audit(Audit *audit, const FenceRequest *request, AuditKind kind, const char *decision,
        const char *reason, const char *result, const char *proof, FenceCause cause) {
        AuditRecord record = fence_request_record(request, kind, reason);

        record.decision = decision;
        record.result = result;
        record.proof = proof;
        record.cause = cause;
        audit_write(audit, &record, now_boottime());
}

void fence_request_audit_rejection(
        Audit *audit, const FenceRequest *request, AuditKind kind, const char *reason, FenceCause cause) {
        AuditRecord record = fence_request_record(request, kind, reason);

        record.decision = kind == AUDIT_DENIED ? "deny" : kind == AUDIT_REFUSED ? "refuse" : NULL;
        record.result = kind == AUDIT_DENIED ? "denied" : kind == AUDIT_CANCELLED ? "cancelled" : NULL;
        record.cause = cause;
        audit_write(audit, &record, now_boottime());
}

bool fence_request_repeats(const FenceRequest *request, const uint8_t key[static 16], uint64_t dead_usec) {
        return dead_usec > 0 && dead_usec + REPEAT_USEC >= now_boottime() &&
               memcmp(key, request->idempotency_key, sizeof(request->idempotency_key)) == 0;
}

bool requester_is_valid(const Requester *r) {
        return IS_TEXT(r->transport) && IS_TEXT(r->source) && IS_TEXT(r->key) && IS_TEXT(r->key_file) &&
               IS_TEXT(r->protocol) && IS_TEXT(r->uuid) && IS_TEXT(r->name) && IS_TEXT(r->labels) &&
               IS_TEXT(r->port) && IS_TEXT(r->likely_uuid) && IS_TEXT(r->unused);
}
