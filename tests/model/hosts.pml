/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The host states and the start gate of src/fenced-exec/peers/host-states.c. Hosts lose power, boot, enter and leave maintenance, and are
 * confirmed down. Any two hosts may exchange a report or never do so, which covers all partitions, also asymmetric ones. With DELAY, one
 * report at a time can be delivered late and repeatedly.
 *
 * Checked: no host relies on "down" for a host whose gate is open, and a host that has confirmed all its peers can open its gate.
 *
 * N hosts; at most FAULTS power losses or maintenance periods, and CONFIRMS confirmations. Each MUTANT_* removes one rule. */

#define AT(host, peer) ((host) * N + (peer))

typedef Record {
        byte epoch = 1;
        byte version;
        bit down;
        bit lasting
}

Record view[N * N + N]; /* view[AT(a, a)] is what a declares; down means maintenance there. Row N is the delayed report */
byte late_from = N;
bit acked[N * N];
bit powered[N] = 1;
bit gate_open[N] = 1;
bit promised[N]; /* the operator keeps it without power */
byte faults, confirms, a, b, i, n;
bit current;

inline copy(to, from) {
        to.epoch = from.epoch; to.version = from.version; to.down = from.down; to.lasting = from.lasting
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

inline new_epoch(host, maintenance) {
        view[AT(host, host)].epoch++;
        view[AT(host, host)].version = maintenance;
        view[AT(host, host)].down = maintenance;
        view[AT(host, host)].lasting = maintenance;
        gate_open[host] = 0
}

inline receive(host, from, report) {
        current = (view[AT(report, host)].epoch == view[AT(host, host)].epoch);
#ifdef MUTANT_STALE_REPORT
        current = 1;
#endif
        for (i : 0 .. N - 1) {
                if
                :: i != host && view[AT(report, i)].epoch > view[AT(host, i)].epoch ->
                        view[AT(host, i)].epoch = view[AT(report, i)].epoch;
                        view[AT(host, i)].version = 0; view[AT(host, i)].down = 0; view[AT(host, i)].lasting = 0
                :: else
                fi;
                if
                :: i != host && current && view[AT(report, i)].epoch == view[AT(host, i)].epoch && view[AT(report, i)].version > view[AT(host, i)].version ->
                        copy(view[AT(host, i)], view[AT(report, i)])
                :: else
                fi
        }
        acked[AT(host, from)] = !gate_open[host] && (acked[AT(host, from)] || (current && !view[AT(report, host)].down))
}

inline send(from, to) {
        receive(to, from, from)
}

#define IS_DOWN(peer, majority) (view[AT(a, peer)].down && (view[AT(a, peer)].lasting -> (majority) : promised[peer]))

/* Host a acts on its view. majority: it has the current reports of a majority of the hosts, or there are only two. */
inline act(majority) {
        n = 1;
        current = 1;
        for (i : 0 .. N - 1) {
                if
                :: i != a ->
                        view[AT(a, i)].lasting = view[AT(a, i)].lasting || (IS_DOWN(i, majority) && (majority));
                        assert(!(IS_DOWN(i, majority) && gate_open[i]));
                        n = n + acked[AT(a, i)];
                        current = current && (acked[AT(a, i)] || IS_DOWN(i, majority))
                :: else
                fi
        }
#ifdef MUTANT_QUORUM_ALONE
        n = n + (N == 2); /* two_node without wait_for_all */
#endif
        if
        :: !view[AT(a, a)].down && (current || 2 * n > N) -> gate_open[a] = 1; for (i : 0 .. N - 1) { acked[AT(a, i)] = 0 }
        :: else
        fi
}

#ifdef MUTANT_MINORITY
#define ALONE 1
#else
#define ALONE (N == 2)
#endif
#define CONFIRMED(peer) (view[AT(a, (peer) % N)].down && !view[AT(a, (peer) % N)].lasting && promised[(peer) % N])

init {
        do
        :: atomic {
                select(a : 0 .. N - 1);
                select(b : 0 .. N - 1);
                if
                :: d_step { a == b && powered[a] && faults < FAULTS -> faults++; powered[a] = 0; gate_open[a] = 0; drop_evidence(a); skip }
                :: d_step { a == b && !powered[a] && !promised[a] -> powered[a] = 1; new_epoch(a, 0) }
                :: d_step { a == b && gate_open[a] && faults < FAULTS -> faults++; new_epoch(a, 1) }
                :: d_step { a == b && powered[a] && view[AT(a, a)].down -> drop_evidence(a); new_epoch(a, 0) }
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
                :: d_step { a != b && powered[a] && powered[b] -> send(a, b); send(b, a); act(1); skip }
#ifdef DELAY
                :: d_step { a == b && powered[a] -> for (i : 0 .. N - 1) { copy(view[AT(N, i)], view[AT(a, i)]) }; late_from = a }
                :: d_step { a != b && b == late_from && powered[a] -> receive(a, b, N) }
#endif
                :: else
                fi;
                a = 0; b = 0; i = 0; n = 0; current = 0
        }
        od
}
