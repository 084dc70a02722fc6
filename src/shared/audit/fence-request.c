/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "fence-request.h"

#include <string.h>

const char *requester_uuid(const Requester *r) {
        return r->likely_uuid[0] ? r->likely_uuid : r->uuid;
}

void fence_request_audit(Audit *a, const FenceRequest *f, AuditKind kind, const char *decision,
        const char *reason, const char *result, const char *proof) {
        const Requester *q = &f->requester;
        uint64_t now = now_boottime();
        AuditRecord r = {
                .kind = kind,
                .listener = q->transport,
                .source = q->source,
                .source_uuid = requester_uuid(q),
                .source_port = q->port,
                .source_filter = q->filter,
                .key = q->key,
                .key_file = q->key_file,
                .protocol = q->protocol,
                .action = action_to_string((Action) f->action),
                .target = f->name[0] ? f->name : f->target,
                .target_uuid = f->uuid,
                .decision = decision,
                .reason = reason,
                .result = result,
                .backend = f->backend,
                .proof = proof,
                .unproven = kind == AUDIT_CANCELLED && f->deadline_usec == 0,
                .duration_usec = now - f->received_usec,
        };

        memcpy(r.request_id, f->id, sizeof(r.request_id));
        audit_write(a, &r, now);
}

bool fence_request_repeats(const FenceRequest *request, const uint8_t key[static 16], uint64_t dead_usec) {
        return dead_usec > 0 && dead_usec + REPEAT_USEC >= now_boottime() &&
               memcmp(key, request->idempotency_key, sizeof(request->idempotency_key)) == 0;
}
