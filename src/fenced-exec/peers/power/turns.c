/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/power/turns.h"

/* Two hosts' clocks differ in rate by at most one part in this many. */
enum { DRIFT_DIVISOR = 5000 };
/* By how much a comparison of the clocks must be better than the stored one, because each change is written to disk. */
#define BETTER_CLOCKS_USEC ((int64_t) (100 * USEC_PER_MSEC))

/* A new length counts once the peer has acknowledged it, and the old one only until the peer can learn of the change. Otherwise:
 * 1. Two hosts differ in TurnSec=, and lose contact.
 * 2. Each gets the value of the other, and finds it equal to the one in its copy of the other's declaration.
 * 3. Their turns overlap, and both lose power. */
void power_update_turn(HostState *h, uint64_t setting_usec, bool is_declared) {
        if (h->connected && h->power.turn_usec != setting_usec)
                h->power.turn_usec = is_declared && h->has_our_declaration ? setting_usec : 0;
}

static uint64_t drift_since(const Clocks *clocks, uint64_t now_usec) {
        return (now_usec - clocks->compared_usec) / DRIFT_DIVISOR;
}

static int64_t uncertainty(const Clocks *clocks, uint64_t now_usec) {
        return clocks->ahead_most - clocks->ahead_least + 2 * (int64_t) drift_since(clocks, now_usec);
}

/* Keeps the best measurement, however old: the last round trip before a hang may be slow. */
void power_compare_clocks(HostState *h, uint64_t boot, uint64_t sent_usec, uint64_t arrived_usec,
        uint64_t answered_usec, uint64_t now_usec) {
        Clocks measured = {};

        clocks_compare(&measured, sent_usec, arrived_usec, answered_usec, now_usec);
        measured.compared_usec = sent_usec; /* the clocks also drift during the round trip */
        if (h->power.clocks_boot != boot || h->power.clocks.compared_usec == 0 ||
                uncertainty(&measured, now_usec) + BETTER_CLOCKS_USEC <=
                        uncertainty(&h->power.clocks, now_usec))
                h->power.clocks = measured;
        h->power.clocks_boot = boot;
}

/* The bounds of the shared clock now. */
typedef struct SharedTime {
        uint64_t earliest_usec, latest_usec;
} SharedTime;

static bool has_even_turns(const HostStates *s, const HostState *h) {
        return s->own.node < h->record.node;
}

static SharedTime shared_time(const HostStates *s, const HostState *h, uint64_t now_usec) {
        const Clocks *clocks = &h->power.clocks;
        uint64_t drift_usec = drift_since(clocks, now_usec);

        if (has_even_turns(s, h))
                return (SharedTime){ now_usec, now_usec };
        return (SharedTime){ clocks_earliest(clocks, now_usec - drift_usec),
                clocks_latest(clocks, now_usec + drift_usec) };
}

/* The host that keeps the clock needs a round trip, too: without one in this boot, the peer may still count by its previous one. */
bool power_knows_turns(const HostStates *s, const HostState *h, uint64_t turn_usec, uint64_t now_usec) {
        if (turn_usec == 0 || h->power.clocks.compared_usec == 0 || h->power.clocks_boot != h->record.boot)
                return false;
        const SharedTime time = shared_time(s, h, now_usec);
        return time.latest_usec - time.earliest_usec < turn_usec * TURN_BEGIN_PARTS / TURN_PARTS;
}

bool power_take_turn(const HostStates *s, const HostState *h, uint64_t turn_usec, uint64_t now_usec,
        uint64_t *ret_send_by_usec) {
        const SharedTime time = shared_time(s, h, now_usec);
        uint64_t turn = time.earliest_usec / turn_usec, elapsed_usec = time.latest_usec - turn * turn_usec,
                 begin_usec = turn_usec * TURN_BEGIN_PARTS / TURN_PARTS;

        if ((turn % 2 == 0) != has_even_turns(s, h) || elapsed_usec >= begin_usec)
                return false;
        *ret_send_by_usec = now_usec + turn_usec * TURN_SEND_PARTS / TURN_PARTS - elapsed_usec;
        return true;
}
