/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Writes one structured journal record for each decision (journalctl -t fence-virt). Each kind has
 * a MESSAGE_ID, whose text in the catalog tells the operator what to do. */

#include "audit/cause.h"
#include "protocol/action.h"

#include <sys/uio.h>

typedef enum AuditKind {
        AUDIT_DONE, /* the action was executed, or the query answered */
        AUDIT_FAILED, /* allowed, but failed; the guest gets a failure reply */
        AUDIT_DENIED, /* rejected by policy */
        AUDIT_REFUSED, /* unauthenticated, malformed or replayed; the guest gets no reply */
        AUDIT_CANCELLED, /* the requester disconnected, or the deadline passed, before execution */
        AUDIT_STORM, /* fence rate limit exceeded. Each throttled request is also denied */
        AUDIT_HOST_POWER, /* a step in powering another host off and on. The reason describes it */
        AUDIT_HOST_EVENT, /* a host has changed its state, or an operator has given a command about it */
        _AUDIT_KIND_MAX,
} AuditKind;

/* Formats a request ID as in FENCE_REQUEST_ID. */
enum { AUDIT_ID_SIZE = 2 * 16 + 1 };
void audit_id_text(const uint8_t id[static 16], char ret[static AUDIT_ID_SIZE]);
bool audit_id_is_null(const uint8_t id[static 16]);

/* NULL, "" and 0 omit the field. The reason and the summary are truncated to AUDIT_REASON_MAX bytes and other
 * strings to AUDIT_VALUE_MAX; unprintable bytes become '?'. */
enum { AUDIT_VALUE_MAX = 255, AUDIT_REASON_MAX = 1535 };
typedef struct AuditRecord {
        AuditKind kind;
        uint8_t request_id[16]; /* FENCE_REQUEST_ID, as 32 hex digits */
        const char *listener; /* FENCE_LISTENER: tcp, multicast, ... */
        const char *source; /* FENCE_SOURCE */
        const char *source_uuid;
        const char *source_port; /* FENCE_SOURCE_PORT: of the bridge */
        const char *key;
        const char *key_file; /* FENCE_KEY_FILE: NAME or NAME.next */
        const char *protocol; /* FENCE_PROTOCOL: fx2, v1 */
        const char *action; /* FENCE_ACTION; NULL if it could not be read */
        const char *target; /* FENCE_TARGET, as written or as resolved */
        const char *target_uuid;
        const char *decision; /* FENCE_DECISION: allow, deny, refuse */
        const char *reason; /* FENCE_REASON: one sentence */
        const char *summary; /* FENCE_SUMMARY: the reason without its advice */
        FenceCause cause; /* FENCE_CAUSE */
        const char *result; /* FENCE_RESULT: off-proven, already-off, on, status-on, failed, ... */
        const char *interim; /* FENCE_INTERIM: yes, no */
        const char *backend; /* FENCE_BACKEND: libvirt */
        const char *proof; /* FENCE_PROOF: pidfd, state */
        const char *host, *agent; /* FENCE_HOST, FENCE_AGENT: of AUDIT_HOST_POWER */
        const char *user; /* FENCE_USER: of AUDIT_HOST_EVENT, which also has the host */
        bool unproven; /* the requester is not authenticated: rate-limited like AUDIT_REFUSED */
        uint64_t duration_usec; /* FENCE_DURATION_USEC: from Open to the decision */
} AuditRecord;

typedef struct Audit Audit;

/* Writes one record of "NAME=value" fields without newlines. Returns 0 or a negative errno. */
typedef int (*AuditSink)(const struct iovec *fields, int n, void *userdata);

/* Records go to the journal if sink is NULL. */
int audit_new(AuditSink sink, void *userdata, Audit **ret);
Audit *audit_free(Audit *a);
DEFINE_CLEANUP(Audit *, audit_free)

/* Records that cannot be written are counted in FENCE_LOST of the next one.
 *
 * Unauthenticated clients can cause AUDIT_REFUSED and unproven records, so these are limited to AUDIT_BURST per reason
 * and AUDIT_INTERVAL_USEC; FENCE_SUPPRESSED counts the dropped ones. Reasons are compared by prefix, and those beyond
 * AUDIT_REASONS_MAX share one limit. now_usec may come from any monotonic clock. */
enum { AUDIT_BURST = 10, AUDIT_REASONS_MAX = 32 };
#define AUDIT_INTERVAL_USEC (10 * USEC_PER_SEC)
void audit_write(Audit *a, const AuditRecord *r, uint64_t now_usec);

/* MESSAGE_ID per kind of decision; data/fence-virt.catalog tells the operator what to do. */
#define MESSAGE_ID_DONE       "66d7d859dbe0d4bdf932c108238ad001"
#define MESSAGE_ID_FAILED     "66d7d859dbe0d4bdf932c108238ad002"
#define MESSAGE_ID_DENIED     "66d7d859dbe0d4bdf932c108238ad003"
#define MESSAGE_ID_REFUSED    "66d7d859dbe0d4bdf932c108238ad004"
#define MESSAGE_ID_CANCELLED  "66d7d859dbe0d4bdf932c108238ad005"
#define MESSAGE_ID_STORM      "66d7d859dbe0d4bdf932c108238ad006"
#define MESSAGE_ID_HOST_POWER "66d7d859dbe0d4bdf932c108238ad007"
#define MESSAGE_ID_HOST_EVENT "66d7d859dbe0d4bdf932c108238ad009"

/* Sends records to journald (https://systemd.io/JOURNAL_NATIVE_PROTOCOL). sd_journal_sendv() would block while journald
 * hangs, and so delay fencing. */
typedef struct Journal Journal;

#define JOURNAL_SOCKET_PATH "/run/systemd/journal/socket"

int journal_new(const char *socket_path, Journal **ret);
/* This one never waits, and has room for few unread records. */
int journal_new_lossy(const char *socket_path, Journal **ret);
Journal *journal_free(Journal *j);
DEFINE_CLEANUP(Journal *, journal_free)

/* Whether journald has yet to read one of our records. */
bool journal_has_unread(const Journal *j);

/* Sends 1 to JOURNAL_FIELDS_MAX "NAME=value" fields without newlines (else -EINVAL). userdata is the Journal. Returns
 * the error of sendmsg(2); -EAGAIN if journald did not read within JOURNAL_TIMEOUT_USEC, after which calls do not block
 * until it reads again. */
enum { JOURNAL_FIELDS_MAX = 32 };
#define JOURNAL_TIMEOUT_USEC (100 * USEC_PER_MSEC)
int journal_send(const struct iovec *fields, int n, void *userdata);
