/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A token bucket: it holds `burst` tokens, and `per_second` tokens flow in until it is full. All it
 * has to remember is when it will be full: each token taken delays that by the time of one
 * token. */

#include "base.h"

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
