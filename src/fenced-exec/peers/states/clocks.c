/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/states/clocks.h"

/* Lifetime of the measured bounds. */
#define COMPARED_USEC (60 * USEC_PER_SEC)

void clocks_compare(
        Clocks *c, uint64_t sent_usec, uint64_t arrived_usec, uint64_t answered_usec, uint64_t now_usec) {
        int64_t most = (int64_t) (arrived_usec - sent_usec), least = (int64_t) (answered_usec - now_usec);
        bool is_old = c->compared_usec == 0 || now_usec > c->compared_usec + COMPARED_USEC;

        if (is_old || most < c->ahead_most)
                c->ahead_most = most;
        if (is_old || least > c->ahead_least)
                c->ahead_least = least;
        if (is_old)
                c->compared_usec = now_usec;
}

/* Returns 0 for a time before the peer booted. */
static uint64_t shift(uint64_t usec, int64_t ahead) {
        int64_t theirs = (int64_t) usec + ahead;

        return theirs > 0 ? (uint64_t) theirs : 0;
}

uint64_t clocks_earliest(const Clocks *c, uint64_t usec) {
        return shift(usec, c->ahead_least);
}

uint64_t clocks_latest(const Clocks *c, uint64_t usec) {
        return shift(usec, c->ahead_most);
}

uint64_t lease_deadline(const Lease *lease, uint64_t incarnation) {
        return lease->incarnation == incarnation && lease->left_usec > 0
                       ? lease->written_usec + lease->left_usec
                       : 0;
}
