/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A token bucket of `burst` tokens, refilled at `per_second`. Its only state is the time at which it will be full,
 * which each token taken postpones by one refill interval. */

#include "basic/base.h"

enum { RATE_MAX = 1000000 };

typedef struct Rate {
        unsigned per_second; /* at most RATE_MAX; 0: no limit */
        unsigned burst; /* at least 1 */
} Rate;

/* Zero is a full bucket. */
typedef struct Bucket {
        uint64_t full_usec;
} Bucket;

/* Takes a token. False if there is none. The rate may change between calls. */
bool bucket_take(Bucket *b, Rate rate, uint64_t now_usec);
