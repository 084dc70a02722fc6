/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/callback-rule.h"

#include "ipc/worker-protocol.h"

#include <assert.h>

/* The agents' default interval is two seconds. The copies from a guest's addresses arrive together. */
#define ROUND_USEC USEC_PER_SEC
/* For the ways of the datagram to another host, and of its callback to the guest. */
#define NETWORK_USEC (20 * USEC_PER_MSEC)
/* FX2: a host that runs the target waits CALL_LIMIT_USEC for a libvirt that hangs or calls a hook, and then answers without it. A host with an old
 * copy must come after that. */
#define STOPPED_TURN_USEC (CALL_LIMIT_USEC + 500 * USEC_PER_MSEC)

/* Who answers in which round. */
enum { ROUND_BEST = 0, ROUND_YES, ROUND_WAITS, ROUND_REFUSES };

enum { MISSES_MAX = 3 };

Round round_after(Round current, uint64_t arrival_usec) {
        if (current.began_usec == 0)
                return (Round){ 0, arrival_usec };
        if (current.number == ROUND_REFUSES || arrival_usec < current.began_usec + ROUND_USEC)
                return current;
        return (Round){ current.number + 1, arrival_usec };
}

static bool is_about_own_domain(Prospect prospect) {
        return prospect == PROSPECT_RUNS_HERE || prospect == PROSPECT_ENDED_HERE;
}

/* Any connected host can answer for all. The requester's host comes first, since only that one can keep two guests from killing each other.
 * If it cannot forward the request, it would have to wait, and so comes after the target's host. */
static bool is_best_among_peers(const CallbackFacts *f, RequesterPlace requester) {
        return requester != REQUESTER_ELSEWHERE || (!f->has_target && f->is_bound);
}

/* The first round in which this host answers. */
static unsigned own_round(const CallbackFacts *f, Prospect prospect, RequesterPlace requester) {
        assert(prospect != PROSPECT_PENDING && requester != REQUESTER_PENDING);
        if (f->is_local_only)
                return prospect == PROSPECT_REFUSES ? ROUND_YES : ROUND_BEST;
        switch (prospect) {
        case PROSPECT_REFUSES:
                /* A host that seems to be alone has nobody to leave a round to. */
                return f->has_peers || f->may_share_address ? ROUND_REFUSES : ROUND_WAITS;
        case PROSPECT_WAITS:
                return ROUND_WAITS;
        case PROSPECT_STOPPED:
                return ROUND_YES;
        default:
                return !f->has_peers || is_best_among_peers(f, requester) ? ROUND_BEST : ROUND_YES;
        }
}

/* True if other hosts may answer the same copy. */
static bool is_contested(const CallbackFacts *f, unsigned round) {
        if (f->is_local_only)
                return false;
        if (round != ROUND_BEST)
                return true;
        if (f->has_peers)
                return f->has_silent_peer || f->requester != REQUESTER_HERE;
        return !is_about_own_domain(f->prospect);
}

/* A host that is always slow must still serve an agent that keeps asking, so each miss allows four times the age. */
static uint64_t age_limit(const CallbackFacts *f, bool is_sole) {
        uint64_t usec = CALLBACK_AGE_USEC << 2 * (f->n_misses < MISSES_MAX ? f->n_misses : MISSES_MAX);

        return is_sole && usec < CALLBACK_SOLE_AGE_USEC ? CALLBACK_SOLE_AGE_USEC : usec;
}

CallbackDecision callback_decide(
        const CallbackFacts *f, uint64_t first_usec, CopyTime copy, uint64_t now_usec) {
        unsigned round = f->is_bound
                                 ? (unsigned) min_usec((now_usec - first_usec) / ROUND_USEC, ROUND_REFUSES)
                                 : copy.round;
        unsigned earliest = own_round(f, f->prospect ?: PROSPECT_RUNS_HERE, f->requester ?: REQUESTER_HERE);
        unsigned latest = own_round(f, f->prospect ?: PROSPECT_REFUSES, f->requester ?: REQUESTER_ELSEWHERE);

        assert(earliest <= latest);
        if (round < latest && f->is_bound)
                return (CallbackDecision){ CALLBACK_WAIT, first_usec + (round + 1) * ROUND_USEC };
        if (f->is_bound && f->prospect == PROSPECT_STOPPED && latest == ROUND_YES &&
                now_usec < first_usec + STOPPED_TURN_USEC)
                return (CallbackDecision){ CALLBACK_WAIT, first_usec + STOPPED_TURN_USEC };
        if (round < earliest)
                return (CallbackDecision){ CALLBACK_YIELD };
        if (round < latest)
                return (CallbackDecision){ CALLBACK_WAIT };

        /* A connected host cannot be sure that its peers see the requester's place as it does. */
        bool is_sole = !is_contested(f, round) && (f->is_local_only || !f->has_peers);
        if (f->is_bound)
                return (CallbackDecision){ CALLBACK_NOW, UINT64_MAX, is_sole };

        uint64_t deadline_usec = copy.arrival_usec + age_limit(f, is_sole);
        return (CallbackDecision){ now_usec > deadline_usec ? CALLBACK_TOO_LATE : CALLBACK_NOW,
                deadline_usec, is_sole,
                is_contested(f, round) ? copy.arrival_usec + CALLBACK_AGE_USEC + NETWORK_USEC : 0 };
}
