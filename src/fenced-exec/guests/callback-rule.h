/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Decides whether this host calls a guest back for one copy of a multicast request. No I/O.
 *
 * Every host on the address receives the request, and the agent takes the first callback. So a host answers early only if it could say yes.
 * One that would have to wait comes after all of those, and one that would refuse comes last.
 *
 * In protocol v1, nothing binds a callback to its request. So a late one may reach the guest's next agent, which takes the old result for its own:
 *
 *   1. An agent asks for a list, and another host answers.
 *   2. The next agent listens on the same port, and asks for a reboot.
 *   3. Our callback for the list arrives. Its success counts for the reboot.
 *
 * A host therefore calls back at once or not at all, and one that has competed with others keeps the agent until their time is over. Silence is
 * safe, because an agent sends another copy every two seconds until it is answered. A host that yields to others ignores up to three copies.
 *
 * An FX2 agent rejects the reply to another request. So there a host that yields just waits, for about a second in place of each copy. */

#include "basic/base.h"

/* How old a copy may be at the connect(). */
#define CALLBACK_AGE_USEC (100 * USEC_PER_MSEC)
/* The same while no other host answers, so that the agent waits until it sends the next copy. */
#define CALLBACK_SOLE_AGE_USEC (1800 * USEC_PER_MSEC)

/* What this host would do with the request. */
typedef enum Prospect {
        PROSPECT_PENDING = 0,
        PROSPECT_RUNS_HERE, /* yes: the target runs here */
        PROSPECT_ENDED_HERE, /* yes: it is off, and no other host can have taken it over */
        PROSPECT_SERVES, /* yes: the action has no target, or it runs on a peer that answers */
        PROSPECT_STOPPED, /* yes, but a host that is not connected may run it, and so know better */
        PROSPECT_WAITS, /* for libvirt, or for a peer that does not answer */
        PROSPECT_REFUSES, /* the same for an unknown target and a denied one, so that the timing tells nothing about it */
        _PROSPECT_MAX,
} Prospect;

typedef enum RequesterPlace {
        REQUESTER_PENDING = 0,
        REQUESTER_HERE, /* a guest of this host */
        REQUESTER_OUTSIDE, /* of no connected host, it seems: none has answered it in time lately */
        REQUESTER_ELSEWHERE,
} RequesterPlace;

typedef struct CallbackFacts {
        bool is_local_only; /* LocalGuestsOnly=yes has admitted the requester, so no other host does. Only its other addresses compete */
        Prospect prospect;
        RequesterPlace requester; /* only with peers */
        bool has_peers, has_silent_peer; /* silent: it neither answers nor is down */
        bool has_target;
        bool may_share_address; /* a host that is not connected seems to answer too */
        bool is_bound; /* FX2 */
        /* How often this host was too slow for the request, each time for a copy that arrived after the last miss */
        unsigned n_misses;
} CallbackFacts;

typedef enum CallbackStep {
        CALLBACK_WAIT = 0, /* for a pending fact, or with FX2 for its turn */
        CALLBACK_YIELD,
        CALLBACK_TOO_LATE,
        CALLBACK_NOW,
} CallbackStep;

typedef struct CallbackDecision {
        CallbackStep step;
        /* CALLBACK_NOW: for the connect(). CALLBACK_WAIT: when to decide again, or 0 */
        uint64_t deadline_usec;
        bool is_sole; /* CALLBACK_NOW: no other host is expected to answer this copy */
        /* CALLBACK_NOW: until then, the callback of another host may arrive, so the agent must not get its reply. 0: none is expected */
        uint64_t contested_usec;
} CallbackDecision;

/* The copies of a request are counted in rounds, from 0, so that all hosts agree whatever the agent's interval is. */
typedef struct Round {
        unsigned number;
        uint64_t began_usec; /* 0 before the first copy */
} Round;

/* The round of a copy that has just arrived. */
Round round_after(Round current, uint64_t arrival_usec);

typedef struct CopyTime {
        unsigned round;
        uint64_t arrival_usec;
} CopyTime;

/* first_usec: when the request's first copy arrived. */
[[nodiscard]] CallbackDecision callback_decide(
        const CallbackFacts *facts, uint64_t first_usec, CopyTime copy, uint64_t now_usec);
