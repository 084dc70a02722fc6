/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* An audit record as the history has it, see fence-virt-journal(7). */

#include "audit/audit.h"
#include "basic/base.h"

typedef enum RecordKind {
        RECORD_REQUEST,
        RECORD_HOST_POWER,
        RECORD_HOST_EVENT,
        _RECORD_KIND_MAX
} RecordKind;

enum {
        OF_REQUEST = 1 << RECORD_REQUEST,
        OF_POWER = 1 << RECORD_HOST_POWER,
        OF_EVENT = 1 << RECORD_HOST_EVENT,
        OF_ALL = OF_REQUEST | OF_POWER | OF_EVENT,
};

enum { HISTORY_FIELD_SIZE = AUDIT_VALUE_MAX + 1, HISTORY_REASON_SIZE = AUDIT_REASON_MAX + 1 };

/* The only list of the text fields: the member, its size, and then as in HistoryField. */
/* clang-format off */
#define HISTORY_FIELDS(F) \
        F(id,          HISTORY_FIELD_SIZE,  "FENCE_REQUEST_ID",  "id",             OF_REQUEST,          OF_POWER) \
        F(transport,   HISTORY_FIELD_SIZE,  "FENCE_LISTENER",    "transport",      OF_REQUEST,          0) \
        F(source,      HISTORY_FIELD_SIZE,  "FENCE_SOURCE",      "requester",      OF_REQUEST,          OF_POWER) \
        F(source_uuid, HISTORY_FIELD_SIZE,  "FENCE_SOURCE_UUID", "requester_uuid", 0,                   OF_REQUEST) \
        F(key,         HISTORY_FIELD_SIZE,  "FENCE_KEY",         "key",            0,                   OF_REQUEST) \
        F(key_file,    HISTORY_FIELD_SIZE,  "FENCE_KEY_FILE",    "key_file",       0,                   0) \
        F(action,      HISTORY_FIELD_SIZE,  "FENCE_ACTION",      "action",         OF_ALL,              0) \
        F(target,      HISTORY_FIELD_SIZE,  "FENCE_TARGET",      "target",         OF_REQUEST,          OF_POWER) \
        F(target_uuid, HISTORY_FIELD_SIZE,  "FENCE_TARGET_UUID", "target_uuid",    0,                   OF_REQUEST) \
        F(decision,    HISTORY_FIELD_SIZE,  "FENCE_DECISION",    "decision",       OF_REQUEST,          0) \
        F(result,      HISTORY_FIELD_SIZE,  "FENCE_RESULT",      "result",         OF_ALL,              0) \
        F(reason,      HISTORY_REASON_SIZE, "FENCE_REASON",      "reason",         OF_ALL,              0) \
        F(summary,     HISTORY_REASON_SIZE, "FENCE_SUMMARY",     "summary",        0,                   0) \
        F(interim,     HISTORY_FIELD_SIZE,  "FENCE_INTERIM",     "interim",        0,                   0) \
        F(cause,       HISTORY_FIELD_SIZE,  "FENCE_CAUSE",       "cause",          0,                   0) \
        F(backend,     HISTORY_FIELD_SIZE,  "FENCE_BACKEND",     "backend",        0,                   0) \
        F(proof,       HISTORY_FIELD_SIZE,  "FENCE_PROOF",       "proof",          0,                   OF_REQUEST) \
        F(host,        HISTORY_FIELD_SIZE,  "FENCE_HOST",        "host",           OF_POWER | OF_EVENT, 0) \
        F(agent,       HISTORY_FIELD_SIZE,  "FENCE_AGENT",       "agent",          OF_POWER,            0) \
        F(user,        HISTORY_FIELD_SIZE,  "FENCE_USER",        "user",           0,                   OF_EVENT)
/* clang-format on */

/* Missing fields are "". */
typedef struct HistoryRecord {
        uint64_t usec, duration_usec;
#define MEMBER(name, size, ...) char name[size];
        HISTORY_FIELDS(MEMBER)
#undef MEMBER
} HistoryRecord;

typedef struct HistoryField {
        size_t offset, size; /* in HistoryRecord */
        const char *journal_name, *json_key;
        /* The JSON has every field with a value. A missing one is "" or null in these kinds of record, and left out of the others. */
        unsigned empty_in, null_in;
} HistoryField;

/* Ends with an entry of size 0. */
extern const HistoryField history_fields[];

RecordKind history_record_kind(const HistoryRecord *r);

/* True if the record reports that a running domain was powered off. */
bool history_record_is_fence(const HistoryRecord *r);

/* True if it reports only the kill of a reboot. The host of the guest records the result of the start later, with the same ID.
 * Without FENCE_INTERIM, that is assumed: only a concurrent off request makes such a record the last one. */
bool history_record_is_interim(const HistoryRecord *r);

/* True if the record answers an off or reboot with success, also for a domain that was not running. */
bool history_record_confirms_off(const HistoryRecord *r);

/* A host does not answer a request that it refuses, so the agent sends it again until its timeout, by default for 30 seconds. A guest
 * that uses multicast does the same after a failure, for the other hosts. True for such records. */
bool history_record_may_repeat(const HistoryRecord *r);
