/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Decides what an audit record means for "test --real". No I/O. */

#include "health/rules/model.h"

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
