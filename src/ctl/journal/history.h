/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads what happened in the past: the audit records in this host's journal, and the proofs of "test --real". Times
 * are microseconds of CLOCK_REALTIME; 0 means that there is no record. */

#include "basic/base.h"

/* CTL_STATE_DIR has a file for each target's UUID, with a line for each proof. */

typedef struct History History;

int history_open(History **ret);
History *history_free(History *h);
DEFINE_CLEANUP(History *, history_free)

typedef struct MemberHistory {
        uint64_t asked_usec; /* its last request, of any kind, for which it was identified */
        uint64_t fenced_usec; /* a request last powered it off, or confirmed that it was off */
        uint64_t proven_usec; /* it was last the target of a successful "test --real" on this host */
} MemberHistory;

/* Uses the journal's indexes, so the time does not depend on the number of records. h and uuid may be NULL. */
MemberHistory history_of_member(History *h, const char *uuid);

/* Adds a proof. `requester` is any text without a newline. */
int history_add_proof(const char *uuid, const char *requester);

/* An audit record, see fence-virt-journal(7). Missing fields are "". */
enum { HISTORY_FIELD_SIZE = 256 };
typedef struct HistoryRecord {
        uint64_t usec, duration_usec;
        char id[HISTORY_FIELD_SIZE], transport[HISTORY_FIELD_SIZE], source[HISTORY_FIELD_SIZE],
                source_uuid[HISTORY_FIELD_SIZE], key[HISTORY_FIELD_SIZE], key_file[HISTORY_FIELD_SIZE],
                action[HISTORY_FIELD_SIZE], target[HISTORY_FIELD_SIZE], target_uuid[HISTORY_FIELD_SIZE],
                decision[HISTORY_FIELD_SIZE], result[HISTORY_FIELD_SIZE], reason[HISTORY_FIELD_SIZE],
                backend[HISTORY_FIELD_SIZE], proof[HISTORY_FIELD_SIZE], host[HISTORY_FIELD_SIZE],
                agent[HISTORY_FIELD_SIZE], cause[HISTORY_FIELD_SIZE], user[HISTORY_FIELD_SIZE];
} HistoryRecord;

/* Selects the genuine audit records that match, and moves behind the newest. `matches` is a NULL-terminated list of
 * FIELD=VALUE; different fields are ANDed, and values of the same field are ORed, as are the lists between "+". */
int history_select(History *h, const char *const matches[]);

/* The time of the newest record that matches. */
uint64_t history_time_of_last(History *h, const char *const matches[]);

/* Reads the next older record. Returns 1, or 0 at the end. */
int history_previous(History *h, HistoryRecord *ret);

/* Selects all audit records that are written from now on. */
int history_follow(History *h);

/* Reads the next of them. Returns 1, or 0 at the deadline (CLOCK_MONOTONIC). */
int history_next(History *h, uint64_t deadline_usec, HistoryRecord *ret);

/* True if the record reports that a running domain was powered off. */
bool history_record_is_fence(const HistoryRecord *r);

/* True if the record answers an off or reboot with success, also for a domain that was not running. */
bool history_record_confirms_off(const HistoryRecord *r);

/* A host does not answer a request that it refuses, so the agent sends it again until its timeout, by default for 30 seconds. A guest
 * that uses multicast does the same after a failure, for the other hosts. True for such records. */
bool history_record_may_repeat(const HistoryRecord *r);
/* True if both are such records, and differ only in their ID and by less than that time. */
bool history_record_repeats(const HistoryRecord *newer, const HistoryRecord *older);

/* False if this user sees only their own part of the journal. */
bool history_is_readable(History *h);

/* Large enough for "59 min ago". */
enum { AGO_SIZE = 32 };

/* Formats how long ago a time was. */
void history_format_ago(uint64_t then_usec, char ret[static AGO_SIZE]);
void history_format_age(uint64_t then_usec, uint64_t now_usec, char ret[static AGO_SIZE]);

/* In local time, as "2026-03-01 12:30:15". */
enum { HISTORY_TIME_SIZE = 32 };
void history_format_time(uint64_t usec, char ret[static HISTORY_TIME_SIZE]);

/* Accepts a number with a unit, such as "90s", "30min", "2h" or "3 days". Returns the rest of the text, or NULL. */
const char *history_take_duration(const char *text, long long *ret_sec);

/* Accepts "2026-03-01", the same with " 12:30" or " 12:30:15" (local time), "today", "yesterday", "@SECONDS" since the
 * epoch, and an age such as "90s", "-30min", "2h" or "3 days ago". Fails with -EINVAL. */
int history_parse_time(const char *text, time_t now, time_t *ret);
