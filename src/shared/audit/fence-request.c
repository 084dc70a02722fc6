/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "fence-request.h"

#include <string.h>

const char *requester_uuid(const Requester *r) {
        return r->likely_uuid[0] ? r->likely_uuid : r->uuid;
}

void fence_request_audit(Audit *a, const FenceRequest *o, AuditKind kind, const char *decision,
        const char *reason, const char *result, const char *proof) {
        const Requester *q = &o->requester;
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
                .action = action_to_string((Action) o->action),
                .target = o->name[0] ? o->name : o->target,
                .target_uuid = o->uuid,
                .decision = decision,
                .reason = reason,
                .result = result,
                .backend = o->backend,
                .proof = proof,
                .unproven = kind == AUDIT_CANCELLED && o->deadline_usec == 0,
                .duration_usec = now - o->received_usec,
        };

        memcpy(r.request_id, o->id, sizeof(r.request_id));
        audit_write(a, &r, now);
}
