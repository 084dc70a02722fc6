/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads the audit records in this host's journal. Times are microseconds of CLOCK_REALTIME; 0 means that there is no record. */

#include "journal/history-proofs.h"
#include "journal/history-record.h"
#include "journal/history-times.h"

/* Matches for history_select(): the requests that the history lists, its other records, and those that say that a domain is off. */
#define HISTORY_ACTIONS                                                                        \
        "FENCE_ACTION=off", "FENCE_ACTION=on", "FENCE_ACTION=reboot", "FENCE_ACTION=host-off", \
                "FENCE_ACTION=host-on"
#define HISTORY_HOST_EVENTS ("MESSAGE_ID=" MESSAGE_ID_HOST_EVENT)
#define HISTORY_FENCES                                                                          \
        ("MESSAGE_ID=" MESSAGE_ID_DONE), "FENCE_RESULT=off-proven", "FENCE_RESULT=already-off", \
                "FENCE_RESULT=rebooted", "FENCE_RESULT=off-start-failed"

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

/* Selects the genuine audit records that match, and moves behind the newest. `matches` is a NULL-terminated list of
 * FIELD=VALUE; different fields are ANDed, and values of the same field are ORed, as are the lists between "+". */
int history_select(History *h, const char *const matches[]);

/* The time of the newest record that matches. */
uint64_t history_time_of_last(History *h, const char *const matches[]);

/* That of the newest record that the history lists. h may be NULL. */
uint64_t history_time_of_newest(History *h);

/* Reads the next older record. Returns 1, or 0 at the end. */
int history_previous(History *h, HistoryRecord *ret);

/* Selects all audit records that are written from now on. */
int history_follow(History *h);

/* Reads the next of them. Returns 1, or 0 at the deadline (CLOCK_MONOTONIC). */
int history_next(History *h, uint64_t deadline_usec, HistoryRecord *ret);

/* False if this user sees only their own part of the journal. */
bool history_is_readable(History *h);
