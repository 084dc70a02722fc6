/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/callback-rule.h"

#include <assert.h>

/* The agents' default interval is two seconds. The copies from a guest's addresses arrive together. */
#define ROUND_USEC USEC_PER_SEC

enum { ROUND_LAST = 2, MISSES_MAX = 3 };

Round round_after(Round current, uint64_t arrival_usec) {
        if (current.began_usec == 0)
                return (Round){ 0, arrival_usec };
        if (current.number == ROUND_LAST || arrival_usec < current.began_usec + ROUND_USEC)
                return current;
        return (Round){ current.number + 1, arrival_usec };
}

/* Any connected host can answer for all, so they take turns: of two that answer together, the slower one might reach the next agent, and fail
 * it. The requester's host comes first, since only that one can keep two guests from killing each other. */
static unsigned round_among_peers(const CallbackFacts *f, TargetPlace target, RequesterPlace requester) {
        if (requester == REQUESTER_HERE)
                return target == TARGET_STOPPED ? 1 : 0;
        if (target == TARGET_RUNS_HERE || target == TARGET_ENDED_HERE)
                return f->has_silent_peer ? 0 : 1;
        return f->is_first_host && target != TARGET_RUNS_ON_PEER ? 1 : ROUND_LAST;
}

/* The first round in which this host answers. */
static unsigned own_round(const CallbackFacts *f, TargetPlace target, RequesterPlace requester) {
        assert(target != TARGET_PENDING && requester != REQUESTER_PENDING);
        if (f->is_local_only || (target == TARGET_NONE && f->is_bound))
                return 0;
        if (target == TARGET_UNKNOWN)
                return ROUND_LAST;
        if (f->has_peers)
                return round_among_peers(f, target, requester);
        return target == TARGET_STOPPED ? 1 : 0;
}

/* A host that is always slow must still serve an agent that keeps asking, so each miss allows four times the age. */
static uint64_t age_limit(const CallbackFacts *f, bool is_sole) {
        uint64_t usec = CALLBACK_AGE_USEC << 2 * (f->n_misses < MISSES_MAX ? f->n_misses : MISSES_MAX);

        return is_sole && usec < CALLBACK_SOLE_AGE_USEC ? CALLBACK_SOLE_AGE_USEC : usec;
}

CallbackDecision callback_decide(
        const CallbackFacts *f, uint64_t first_usec, CopyTime copy, uint64_t now_usec) {
        unsigned round = f->is_bound ? (unsigned) min_usec((now_usec - first_usec) / ROUND_USEC, ROUND_LAST)
                                     : copy.round;
        unsigned earliest = own_round(f, f->target ?: TARGET_RUNS_HERE, f->requester ?: REQUESTER_HERE);
        unsigned latest = own_round(f, f->target ?: TARGET_UNKNOWN, f->requester ?: REQUESTER_ELSEWHERE);

        assert(earliest <= latest);
        if (round < latest && f->is_bound)
                return (CallbackDecision){ CALLBACK_WAIT, first_usec + (round + 1) * ROUND_USEC };
        if (round < earliest)
                return (CallbackDecision){ CALLBACK_YIELD };
        if (round < latest)
                return (CallbackDecision){ CALLBACK_WAIT };

        bool is_sole = f->is_local_only || (round == 0 && !f->has_peers && f->target == TARGET_RUNS_HERE);
        uint64_t deadline_usec = f->is_bound ? UINT64_MAX : copy.arrival_usec + age_limit(f, is_sole);
        return (CallbackDecision){ now_usec > deadline_usec ? CALLBACK_TOO_LATE : CALLBACK_NOW,
                deadline_usec, is_sole };
}
