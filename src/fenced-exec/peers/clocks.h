/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* How far is another host's CLOCK_BOOTTIME ahead of ours? Messages tell, and fast ones tell more. Pure. */

#include "base.h"

typedef struct Clocks {
        int64_t ahead_least, ahead_most; /* theirs minus ours is between these two */
        uint64_t compared_usec; /* since when that counts; 0: not known */
} Clocks;

/* By our clock, a question left at sent_usec, and its answer came now. By theirs, the question came at
 * arrived_usec, and the answer left at answered_usec. */
void clocks_compare(
        Clocks *c, uint64_t sent_usec, uint64_t arrived_usec, uint64_t answered_usec, uint64_t now_usec);

/* What their clock showed at this time of ours: not later than that, and not earlier. */
uint64_t clocks_earliest(const Clocks *c, uint64_t usec);
uint64_t clocks_latest(const Clocks *c, uint64_t usec);

/* Goes with an order to another host. The order is worthless when that host has counted the time that is left,
 * from the moment when the order was written. So a delay only shortens it. */
typedef struct Lease {
        uint64_t incarnation; /* of the executor there. Another one does not know what the order is about */
        uint64_t written_usec; /* by the clock there, at the earliest */
        uint64_t left_usec;
} Lease;

/* That host may begin until then. 0: never. */
uint64_t lease_deadline(const Lease *t, uint64_t incarnation);
