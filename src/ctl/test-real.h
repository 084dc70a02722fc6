/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Watches a real fence that the operator has the guests' cluster request. It sends no request itself: only the cluster's
 * own shows that its host map is right. */

#include "doctor/context.h"

typedef struct RealTest {
        const char *target; /* a name or UUID; NULL for the running member whose last proof is oldest */
        uint64_t timeout_usec; /* for the request, and again for the guest's return */
        bool confirmed, json;
} RealTest;

/* members: those of the group. Adds the results to d->checks. Progress goes to stdout, or with json to stderr. */
void test_real(Doctor *d, const HealthMember *members, size_t n, const RealTest *options);
