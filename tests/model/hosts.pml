/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The host states, the start gate and the declarations of src/fenced-exec/peers/states/{host-states,declarations}.c. Hosts lose power, boot, enter
 * and leave maintenance, are confirmed down, and are reinstalled. Any two hosts may exchange a report or never do so, which covers all
 * partitions, also asymmetric ones. With DELAY, one report at a time can be delivered late and repeatedly.
 *
 * One domain enters and leaves the groups of host 0, and starts there whenever the hook allows it. A declaration lists it or does not.
 *
 * Checked: no host relies on "down" for a host whose gate is open, nor for a domain that runs there; a host that has confirmed all its
 * peers can open its gate.
 *
 * N hosts; at most FAULTS power losses or maintenance periods, CONFIRMS confirmations, CHANGES changes of the groups, and with LOSSES=1
 * one reinstallation. Each MUTANT_* removes one rule. */

#ifndef CHANGES
#define CHANGES 0
#endif
#ifndef LOSSES
#define LOSSES 0
#endif

#define AT(host, peer) ((host) * N + (peer))

/* The high part of an epoch, which changes when a host loses its state. */
#define GENERATION 32

/* A declaration, and its digest. */
#define NOTHING  0
#define UNLISTED 1
#define LISTED   2

typedef Record {
        byte epoch = GENERATION; /* 0: unknown */
        byte version;
        byte serial; /* of the declaration */
        byte digest = LISTED;
        bit down;
        bit lasting
}

Record view[N * N + N]; /* view[AT(a, a)] is what a declares; down means maintenance there. Row N is the delayed report */
byte late_from = N;
bit acked[N * N];
bit powered[N] = 1;
bit gate_open[N] = 1;
bit promised[N]; /* the operator keeps it without power */

bit member = 1; /* by the groups of host 0 */
bit stored = 1; /* its stored declaration lists the domain */
bit runs;
bit reinstalled; /* and no majority has seen it since. It is assumed to have its groups until then */
byte copy_of[N] = LISTED; /* what each peer has received from host 0 */
bit has_latest[N]; /* host 0 knows that this peer has its current declaration */

byte faults, confirms, changes, losses, a, b, i, k, n;
bit current;

inline copy(to, from) {
        to.epoch = from.epoch; to.version = from.version; to.serial = from.serial; to.digest = from.digest;
        to.down = from.down; to.lasting = from.lasting
}

inline drop_evidence(host) {
        for (i : 0 .. N - 1) {
                acked[AT(host, i)] = 0;
#ifndef MUTANT_EVIDENCE_SURVIVES
                if
                :: view[AT(host, i)].down -> view[AT(host, i)].version--; view[AT(host, i)].down = 0; view[AT(host, i)].lasting = 0
                :: else
                fi
#endif
        }
}

inline forget_acknowledgements(host) {
        for (k : 0 .. N - 1) { has_latest[k] = has_latest[k] && host != 0 }
}

inline new_epoch(host, maintenance) {
        view[AT(host, host)].epoch++;
        view[AT(host, host)].version = maintenance;
        view[AT(host, host)].down = maintenance;
        view[AT(host, host)].lasting = maintenance;
        gate_open[host] = 0;
        forget_acknowledgements(host)
}

/* The reinstalled host may have been the only one that knew of another host's newer epoch. */
inline withdraw_lasting(host) {
#ifndef MUTANT_LOSS_IGNORED
        for (k : 0 .. N - 1) {
                if
                :: k != host && view[AT(host, k)].lasting ->
                        view[AT(host, k)].version++; view[AT(host, k)].down = 0; view[AT(host, k)].lasting = 0
                :: else
                fi
        }
#endif
        skip
}

#define OURS       view[AT(host, i)]
#define THEIRS     view[AT(report, i)]
#define SAME(x, y) (x.epoch == y.epoch)
#define OTHER_GENERATION (OURS.epoch != 0 && THEIRS.epoch != 0 && OURS.epoch / GENERATION != THEIRS.epoch / GENERATION)

inline receive(host, from, report) {
        i = host;
        current = SAME(OURS, THEIRS);
        if
        :: THEIRS.epoch > OURS.epoch -> OURS.epoch = (THEIRS.epoch / GENERATION + 1) * GENERATION; forget_acknowledgements(host)
        :: else
        fi;
#ifdef MUTANT_STALE_REPORT
        current = 1;
#endif
        i = from;
        if
        :: THEIRS.epoch >= OURS.epoch ->
                n = current; /* whether its evidence counts: not if it has yet to learn of a reinstallation */
                for (i : 0 .. N - 1) {
                        if
                        :: i != host && THEIRS.epoch > OURS.epoch ->
                                if
                                :: OTHER_GENERATION -> withdraw_lasting(host)
                                :: else
                                fi;
#ifdef MUTANT_COPY_OUTLIVES_STATE
                                k = OURS.digest;
#else
                                k = THEIRS.digest;
#endif
                                copy(OURS, THEIRS);
                                OURS.digest = k; OURS.version = 0; OURS.down = 0; OURS.lasting = 0
                        :: else -> n = n && (i == host || !OTHER_GENERATION)
                        fi
                }
                for (i : 0 .. N - 1) {
                        if
                        :: i != host && SAME(OURS, THEIRS) &&
                           (THEIRS.down -> n && THEIRS.version > OURS.version : THEIRS.version >= OURS.version) ->
                                OURS.version = THEIRS.version; OURS.down = THEIRS.down; OURS.lasting = THEIRS.lasting
                        :: else
                        fi
                }
                acked[AT(host, from)] = !gate_open[host] && (acked[AT(host, from)] || (current && !view[AT(report, host)].down));
#ifdef MUTANT_NO_SERIAL
                has_latest[from] = (host == 0 -> current && view[AT(report, 0)].digest == view[0].digest : has_latest[from])
#else
                has_latest[from] = has_latest[from] || (host == 0 && current && view[AT(report, 0)].serial == view[0].serial)
#endif
        :: else
        fi
}

inline send(from, to) {
        receive(to, from, from)
}

#define IS_DOWN(peer, majority) (view[AT(a, peer)].down && (view[AT(a, peer)].lasting -> (majority) : promised[peer]))
#ifdef MUTANT_DOWN_COVERS_ALL
#define COVERS 1
#else
#define COVERS (copy_of[a] == LISTED && view[AT(a, 0)].digest == LISTED)
#endif

/* Host a acts on its view. majority: it has the current reports of a majority of the hosts, or there are only two. */
inline act(majority) {
        n = 1;
        current = 1;
        for (i : 0 .. N - 1) {
                if
                :: i != a ->
                        view[AT(a, i)].lasting = view[AT(a, i)].lasting || (IS_DOWN(i, majority) && (majority));
                        assert(!(IS_DOWN(i, majority) && gate_open[i]));
                        assert(!(i == 0 && IS_DOWN(0, majority) && COVERS && runs));
                        n = n + acked[AT(a, i)];
                        current = current && (acked[AT(a, i)] || IS_DOWN(i, majority))
                :: else
                fi
        }
        reinstalled = reinstalled && !(a == 0 && 2 * n > N);
#ifdef MUTANT_QUORUM_ALONE
        n = n + (N == 2); /* two_node without wait_for_all */
#endif
        if
        :: !view[AT(a, a)].down && (current || 2 * n > N) -> gate_open[a] = 1; for (i : 0 .. N - 1) { acked[AT(a, i)] = 0 }
        :: else
        fi
}

/* The first epoch comes from the clock, which may be behind. */
inline reinstall(host, first_epoch) {
        losses++;
        for (i : 0 .. N - 1) {
                OURS.epoch = (i == host -> first_epoch : 0); OURS.version = 0; OURS.serial = 0; OURS.digest = NOTHING;
                OURS.down = 0; OURS.lasting = 0
        }
        copy_of[host] = NOTHING;
        if
        :: host == 0 -> member = 1; stored = 0; reinstalled = 1
        :: else
        fi
}

#ifdef MUTANT_MINORITY
#define ALONE 1
#else
#define ALONE (N == 2)
#endif
#define CONFIRMED(peer) (view[AT(a, (peer) % N)].down && !view[AT(a, (peer) % N)].lasting && promised[(peer) % N])

#ifdef MUTANT_GROUPS_ONLY
#define HOLDS member
#else
#define HOLDS (member || stored)
#endif
#ifdef MUTANT_SENT_BEFORE_STORED
#define IS_STORED 1
#else
#define IS_STORED (stored || !member)
#endif
#ifdef MUTANT_DECLARES_IN_MAINTENANCE
#define MAY_DECLARE 1
#else
#define MAY_DECLARE (!view[0].down)
#endif
#ifdef MUTANT_SHRINKS_UNACKNOWLEDGED
#define ALL_HAVE_LATEST 1
#else
#define ALL_HAVE_LATEST (has_latest[1] && has_latest[N - 1])
#endif
#define WANTED (member -> LISTED : UNLISTED)
#define DECLARES (a == 0 && b == 0 && powered[0] && CHANGES > 0)

init {
        do
        :: atomic {
                select(a : 0 .. N - 1);
                select(b : 0 .. N - 1);
                if
                :: d_step {
                        a == b && powered[a] && faults < FAULTS ->
                        faults++; powered[a] = 0; gate_open[a] = 0; runs = runs && a != 0; drop_evidence(a); skip
                }
                :: d_step { a == b && !powered[a] && !promised[a] -> powered[a] = 1; new_epoch(a, 0); skip }
                :: d_step { !powered[a] && losses < LOSSES -> reinstall(a, (a == b -> 3 * GENERATION : 0)); skip }
                :: d_step { a == b && gate_open[a] && faults < FAULTS && !(a == 0 && runs && HOLDS) -> faults++; new_epoch(a, 1); skip }
                :: d_step { a == b && powered[a] && view[AT(a, a)].down -> drop_evidence(a); new_epoch(a, 0); skip }
                :: d_step { a == b && promised[a] -> promised[a] = 0 }
                :: d_step {
                        a == b && powered[a] ->
                        b = CONFIRMED(a + 1) && CONFIRMED(a + N - 1) && !view[AT(a, a)].down;
                        act(ALONE);
                        assert(!b || gate_open[a])
                }
                :: d_step {
                        /* by the operator, or by Pacemaker if the promise ends at once */
                        a != b && powered[a] && !powered[b] && confirms < CONFIRMS ->
                        confirms++; promised[b] = 1;
                        view[AT(a, b)].version++; view[AT(a, b)].down = 1; view[AT(a, b)].lasting = 0
                }
                :: d_step { a != b && powered[a] && powered[b] -> send(b, a); skip }
                :: d_step {
                        a != b && powered[a] && powered[b] ->
                        send(a, b); send(b, a);
                        if
                        :: SAME(view[AT(a, b)], view[AT(b, b)]) && SAME(view[AT(b, a)], view[AT(a, a)]) -> act(1)
                        :: else
                        fi;
                        skip
                }

                :: d_step { DECLARES && changes < CHANGES && !reinstalled -> changes++; member = !member }
                :: d_step { DECLARES && !runs && (gate_open[0] || !HOLDS) -> runs = 1 }
                :: d_step { DECLARES && runs -> runs = 0 }
                :: d_step { DECLARES && member && !stored -> stored = 1 }
                :: d_step {
                        DECLARES && view[0].digest != WANTED && IS_STORED && MAY_DECLARE ->
                        view[0].digest = WANTED; view[0].serial++; forget_acknowledgements(0); skip
                }
                :: d_step { DECLARES && stored && !member && view[0].digest == UNLISTED && ALL_HAVE_LATEST -> stored = 0 }
                :: d_step {
                        a != 0 && b == 0 && powered[a] && powered[0] && SAME(view[AT(a, 0)], view[0]) && view[0].digest != NOTHING ->
                        copy_of[a] = view[0].digest; view[AT(a, 0)].digest = view[0].digest; view[AT(a, 0)].serial = view[0].serial
                }
#ifdef DELAY
                :: d_step { a == b && powered[a] -> for (i : 0 .. N - 1) { copy(view[AT(N, i)], view[AT(a, i)]) }; late_from = a }
                :: d_step { a != b && b == late_from && powered[a] -> receive(a, b, N); skip }
#endif
                :: else
                fi;
                a = 0; b = 0; i = 0; k = 0; n = 0; current = 0
        }
        od
}
