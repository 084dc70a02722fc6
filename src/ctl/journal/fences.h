/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What the journal says about the recent fences, and about the groups' fence devices. */

#include "journal/history.h"
#include "util/group-file.h"

/* No agent gives up sooner. A request that is cancelled earlier was answered by another host. */
#define FENCE_TIMEOUT_MIN_USEC (4 * USEC_PER_SEC)

/* The end of one attempt of a guest to fence another. */
typedef struct FenceAttempt {
        uint64_t usec, began_usec;
        bool has_failed;
        char requester[HISTORY_FIELD_SIZE], target[HISTORY_FIELD_SIZE], target_uuid[HISTORY_FIELD_SIZE];
        char requester_uuid[HISTORY_FIELD_SIZE]; /* "" unless it was identified as a domain */
} FenceAttempt;

/* False for a record that says nothing about the outcome of a fence. No I/O. */
bool fence_attempt_of(const HistoryRecord *record, FenceAttempt *ret);

/* Of the last hour, the newest first, and at most FENCE_ATTEMPTS_MAX. h may be NULL. The caller frees the result. */
enum { FENCE_ATTEMPTS_MAX = 1024 };
FenceAttempt *history_read_attempts(History *h, uint64_t now_usec, size_t *ret_n);

/* When the last request began that has left the domain off, or found it so. 0 if there is none. h may be NULL. */
uint64_t history_last_left_off(History *h, const char *uuid);

/* When a requester that is not known as a domain last used one of the group's Sources=. action: "FENCE_ACTION=...", or NULL for any. */
uint64_t history_sources_last_asked(History *h, const GroupFile *group, const char *action);
