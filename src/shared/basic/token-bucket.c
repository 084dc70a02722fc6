/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/token-bucket.h"

bool bucket_take(Bucket *b, Rate rate, uint64_t now_usec) {
        if (rate.per_second == 0)
                return true;
        uint64_t one = USEC_PER_SEC / rate.per_second, full_if_empty_now = now_usec + one * rate.burst;

        if (b->full_usec < now_usec)
                b->full_usec = now_usec;
        if (b->full_usec > full_if_empty_now) /* the bucket was larger the last time */
                b->full_usec = full_if_empty_now;
        if (b->full_usec + one > full_if_empty_now)
                return false;
        b->full_usec += one;
        return true;
}
