/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Bounds the offset between a peer's CLOCK_BOOTTIME and ours. Faster round trips give tighter bounds. No I/O. */

#include "basic/base.h"

typedef struct Clocks {
        int64_t ahead_least, ahead_most; /* bounds of the peer's clock minus ours */
        uint64_t compared_usec; /* when the first of these measurements was made; 0: none */
} Clocks;

/* Adds one round trip. A query was sent at sent_usec and its reply received at now_usec by our clock; the peer received
 * it at arrived_usec and replied at answered_usec by its clock. */
void clocks_compare(
        Clocks *c, uint64_t sent_usec, uint64_t arrived_usec, uint64_t answered_usec, uint64_t now_usec);

/* The lower and upper bound of the peer's clock at this local time. */
uint64_t clocks_earliest(const Clocks *c, uint64_t usec);
uint64_t clocks_latest(const Clocks *c, uint64_t usec);

/* Limits the lifetime of a forwarded request. The peer counts the remaining time from when the request was sent, so a
 * delay in transit can only shorten it. */
typedef struct Lease {
        uint64_t incarnation; /* of the peer's executor; the lease is void after a restart */
        uint64_t written_usec; /* lower bound, by the peer's clock */
        uint64_t left_usec;
} Lease;

/* The latest time at which the peer may start the request. 0: never. */
uint64_t lease_deadline(const Lease *lease, uint64_t incarnation);
