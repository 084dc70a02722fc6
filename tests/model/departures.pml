/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Migrations to a host outside the cluster: the marker that src/hook/lifecycle.c writes, confirm_departures() of the executor, and
 * migration_state_is_unaccounted() in the workers and in fenced-gate.
 *
 * The guest migrates between two connected hosts and one outside. Each connected host learns late, but in order, where the guest runs.
 *
 * Checked: while the guest runs outside, it is neither proven absent nor started; after a migration to the peer, it can be proven absent again.
 *
 * The guest leaves for the outside host only once its source knows that it has stopped on the peer; HANDOVER_USEC has the same limit. A host
 * boots only once it has all events of its peer.
 *
 * At most MIGRATIONS migrations and BOOTS boots. Each MUTANT_* removes one rule. */

#define OUTSIDE 2
#define NOWHERE 3

byte place; /* where the guest runs */
bit departed[2]; /* MARKER_DEPARTED */
bit left[2]; /* its last migration from that host was to the outside */
chan events[2] = [MIGRATIONS + 2] of { bit }; /* from the peer: whether the guest runs there */
bit peer_runs[2], peer_has_run[2]; /* the inventory; the second: since the departure */

byte migrations, boots;
bit runs;

inline move(to) {
        if
        :: place < OUTSIDE -> events[1 - place] ! 0
        :: else
        fi;
        place = to;
        if
        :: place < OUTSIDE -> events[1 - place] ! 1; departed[place] = 0
        :: else
        fi
}

inline migrate(from, to) {
        migrations++; departed[from] = 1; left[from] = to == OUTSIDE;
#ifndef MUTANT_EARLIER_RUN_COUNTS
        peer_has_run[from] = 0;
#endif
        move(to)
}

inline confirm(host) {
#if defined(MUTANT_ANY_DEPARTURE_ARRIVES)
        departed[host] = 0
#elif defined(MUTANT_ARRIVAL_IGNORED)
        skip
#else
        departed[host] = departed[host] && !peer_runs[host] && !peer_has_run[host]
#endif
}

inline receive(host) {
        events[host] ? runs;
        peer_has_run[host] = peer_has_run[host] || (peer_runs[host] && !runs);
        peer_runs[host] = runs;
        runs = 0;
        confirm(host)
}

inline boot(host) {
        boots++; peer_has_run[host] = 0;
#ifdef MUTANT_DEPARTURE_NOT_STORED
        departed[host] = 0
#endif
}

#ifdef MUTANT_PROOF_IGNORES_DEPARTURE
#define IS_ABSENT(host) (place != host)
#else
#define IS_ABSENT(host) (place != host && !departed[host])
#endif
/* The start lock is an absence proof on the peer. */
#ifdef MUTANT_START_IGNORES_DEPARTURE
#define MAY_START(host) (place != host && IS_ABSENT(1 - host))
#else
#define MAY_START(host) (place != host && !departed[host] && IS_ABSENT(1 - host))
#endif

#define HOST(host) \
        :: d_step { place == host && migrations < MIGRATIONS -> migrate(host, 1 - host) } \
        :: d_step { place == host && migrations < MIGRATIONS && len(events[0]) + len(events[1]) == 0 -> migrate(host, OUTSIDE) } \
        :: d_step { place == OUTSIDE && migrations < MIGRATIONS -> migrations++; move(host) } \
        :: d_step { place == host -> move(NOWHERE) } \
        :: d_step { len(events[host]) > 0 -> receive(host) } \
        :: d_step { departed[host] -> confirm(host) } \
        :: d_step { place != host && boots < BOOTS && len(events[host]) == 0 -> boot(host) } \
        :: MAY_START(host) -> assert(place == NOWHERE) \
        :: departed[host] && !left[host] && len(events[host]) == 0 -> assert(false)

active proctype hosts() {
        peer_runs[1] = 1;
end:
        do
        HOST(0)
        HOST(1)
        :: IS_ABSENT(0) && IS_ABSENT(1) -> assert(place == NOWHERE)
        od
}
