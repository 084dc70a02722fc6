/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The results of "fence-virtctl test" beyond those of doctor. */

#include "health/rules/model.h"

/* What an audit record means for "test --real". */
typedef enum TestVerdict {
        TEST_UNRELATED = 0,
        TEST_PENDING, /* a request for the target whose outcome is in another record */
        TEST_SUSPECT, /* an unidentified requester asked for an unknown domain; it may belong to another cluster */
        TEST_WRONG_TARGET, /* the group's cluster asked for another domain */
        TEST_FAILED,
        TEST_NO_PROOF, /* the request succeeded, but the target was already off, or fenced itself */
        TEST_FENCED,
} TestVerdict;

/* members: those of the group, including the target. started_usec: requests that arrived before that do not count. */
TestVerdict record_verdict(const HistoryRecord *record, const HealthMember *target,
        const HealthMember *members, size_t n, uint64_t started_usec);

typedef enum RealTestEnd {
        REAL_TEST_NO_TARGET = 0,
        REAL_TEST_NOT_CONFIRMED,
        REAL_TEST_NO_JOURNAL,
        REAL_TEST_TIMED_OUT, /* the record is the last one that was TEST_PENDING or TEST_SUSPECT, or zero */
        REAL_TEST_DECIDED,
} RealTestEnd;

/* What "test --real" has observed. */
typedef struct RealTest { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        const HealthMember *members; /* of the group */
        size_t n_members;
        const char *wanted; /* the target that was asked for, or NULL */
        const HealthMember *target;
        RealTestEnd end;
        int error; /* of the journal; after a fence, that of saving the proof. Positive, or 0 */
        HistoryRecord record;
        TestVerdict verdict; /* on the record, with REAL_TEST_DECIDED */
        bool has_not_returned; /* no request of the rebooted guest has come in time */
} RealTest;

/* members: those of the group. */
void judge_group_test(const char *group, const HealthMember *members, size_t n, Problems *out);
void judge_real_test(const RealTest *test, Problems *out);

static inline const char *record_requester(const HistoryRecord *record) {
        return *record->source ? record->source : "an unknown client";
}
