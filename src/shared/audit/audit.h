/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Writes one structured journal record for each decision (journalctl -t fence-virt). Each kind has
 * a MESSAGE_ID, whose text in the catalog tells the operator what to do. */

#include "action.h"
#include "base.h"

#include <sys/uio.h>

typedef enum AuditKind {
        AUDIT_DONE, /* the action was carried out, or the question answered */
        AUDIT_FAILED, /* allowed, but not carried out; the guest was told so */
        AUDIT_DENIED, /* policy said no */
        AUDIT_REFUSED, /* not authenticated, malformed, or replayed; the guest got no answer */
        AUDIT_CANCELLED, /* the requester hung up, or the deadline passed, before it began */
        AUDIT_STORM, /* too many fences per minute. Each one that is held back is also denied */
        _AUDIT_KIND_MAX,
} AuditKind;

/* How operators see the id of a request: FENCE_REQUEST_ID. */
enum { AUDIT_ID_SIZE = 2 * 16 + 1 };
void audit_id_text(const uint8_t id[static 16], char ret[static AUDIT_ID_SIZE]);

/* NULL, "" and 0 leave the field out. A text is cut at AUDIT_VALUE_MAX bytes, and has '?' for each
 * byte that is not printable. */
enum { AUDIT_VALUE_MAX = 255 };
typedef struct AuditRecord {
        AuditKind kind;
        uint8_t request_id[16]; /* FENCE_REQUEST_ID, as 32 hex digits */
        const char *listener; /* FENCE_LISTENER: tcp, multicast, ... */
        const char *source; /* FENCE_SOURCE */
        const char *source_uuid;
        const char *source_port; /* FENCE_SOURCE_PORT: of the bridge */
        const char *source_filter; /* FENCE_SOURCE_FILTER: none, partial (against spoofing) */
        const char *key;
        const char *key_file; /* FENCE_KEY_FILE: NAME or NAME.next */
        const char *protocol; /* FENCE_PROTOCOL: fx2, v1 */
        const char *action; /* FENCE_ACTION; NULL if it could not be read */
        const char *target; /* FENCE_TARGET, as written or as resolved */
        const char *target_uuid;
        const char *decision; /* FENCE_DECISION: allow, deny, refuse */
        const char *reason; /* FENCE_REASON: one sentence */
        const char *result; /* FENCE_RESULT: off-proven, already-off, on, status-on, failed, ... */
        const char *backend; /* FENCE_BACKEND: libvirt */
        const char *proof; /* FENCE_PROOF: pidfd, state */
        bool unproven; /* nobody proved who asked: limited like AUDIT_REFUSED */
        uint64_t duration_usec; /* FENCE_DURATION_USEC: from Open to the decision */
} AuditRecord;

typedef struct Audit Audit;

/* Writes one record, with fields "NAME=value" that have no line end. 0 or negative errno. */
typedef int (*AuditSink)(const struct iovec *fields, int n, void *userdata);

/* sink NULL: the journal. */
int audit_new(AuditSink sink, void *userdata, Audit **ret);
Audit *audit_free(Audit *a);
DEFINE_CLEANUP(Audit *, audit_free)

/* A record that cannot be written is counted, and the next one tells the number in FENCE_LOST.
 *
 * Any stranger can cause AUDIT_REFUSED and unproven records, so there are at most AUDIT_BURST of
 * them for each reason in AUDIT_INTERVAL_USEC. FENCE_SUPPRESSED tells how many were left out. Only
 * the beginning of a reason counts, and reasons beyond AUDIT_REASONS_MAX share one limit. now_usec:
 * any clock that is not set back. */
enum { AUDIT_BURST = 10, AUDIT_REASONS_MAX = 32 };
#define AUDIT_INTERVAL_USEC (10 * USEC_PER_SEC)
void audit_write(Audit *a, const AuditRecord *r, uint64_t now_usec);
