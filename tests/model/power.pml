/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The rules of src/fenced-exec/peers/states/power-rules.c. Hosts lose power, boot, hang, and lose their services while their kernel answers. Each
 * link is cut and repaired on its own, and each host notices that at any later time. A device says "off" wrongly while the probe is
 * answered. Readings and views never expire, and a request always waits.
 *
 * Two hosts read each other. Of three, hosts 1 and 2 read host 0 and exchange delayed PINGs about it, and host 0 reads host 1.
 *
 * With TURNS, they also power each other off. Time passes in fifths of a turn on the shared clock, and a run lasts less than ten minutes.
 *
 * Checked: there is no evidence for an epoch that still runs, and no host relies on it for an open gate. No power-off is ordered for a host
 * whose kernel has answered since the reading, or that a third host has heard since the claim. No host is powered off twice, and never both
 * sides of a split. hosts.pml has the rest of the start gate, and the exchange of evidence.
 *
 * N hosts; at most FAULTS faults. With ISOLATED, the links of host 0 are cut throughout.
 * Each MUTANT_* removes one rule or assumption. */

#define AT(host, peer) ((host) * N + (peer))
#define AB             AT(a, b)
#define THIRD          ((3 - a - b) % N)
#define READS          (a != b && (b == 0 || (a == 0 && b == 1)))

/* A host */
#define OFF      0
#define UP       1
#define HUNG     2
#define KERNEL   3 /* its services are down */

/* A reading; a void one is NONE */
#define NONE     0
#define SAYS_ON  1
#define SAYS_OFF 2

/* A power-off; above SENT, the fifths that have passed since */
#define ORDERED 1
#define SENT    2

/* A view of host 0 */
#define HEARS  1
#define CLAIMS 2
#define SPENT  4

#ifdef MUTANT_LATE_COMMAND
#define SEND_PARTS 4
#else
#define SEND_PARTS 3
#endif
#ifdef MUTANT_SLOW_DEVICE
#define LAG_PARTS 3
#else
#define LAG_PARTS 2
#endif

byte state[N] = UP;
bit gate_open[N] = 1;
bit is_cut[N * N];
byte fifth; /* 0 to 4: the turn of the lower node ID; 5 to 9: that of the higher */

byte epoch[N * N]; /* epoch[AT(a, a)] is the true one */
bit connected[N * N] = 1;
bit down[N * N];

/* Each host reads one peer. */
byte reading[N];
bit claims[N];
bit spent[N];
byte order[N];

/* Its witness */
chan inbox[N] = [2] of { bit, byte }; /* whether it is a PONG, and the view */
bit awaits_pong[N];
bit has_asked[N]; /* that PING is newer than the reading and the claim */
bit has_answer[N];
byte view[N];

/* For the checks */
bit kernel_answered[N]; /* ever since the reading */
bit third_heard[N]; /* ever since the claim */
bit was_cut[N];
byte cut_by[N] = N; /* until its gate opens again */

byte faults, a, b, i, flags;
bit is_pong;

#define PEER_OF(host)       ((host) == 0 -> 1 : 0)
#define ANSWERS(host, peer) (!is_cut[AT(host, peer)] && (state[peer] == UP || state[peer] == KERNEL))
#define LINKED(host, peer)  (!is_cut[AT(host, peer)] && state[host] == UP && state[peer] == UP)
#define VIEW_OF(host)       (connected[AT(host, 0)] * HEARS + claims[host] * CLAIMS + spent[host] * SPENT)

#define HAS_WITNESS  (N == 3 && connected[AT(a, THIRD)])
#define HAS_MAJORITY (N == 2 || HAS_WITNESS)
#define WITNESS_AGREES (!HAS_WITNESS || (has_answer[a] && !(view[a] & HEARS)))

inline forget_answer(host) {
        has_asked[host] = 0; has_answer[host] = 0
}

inline void_reading(host) {
        reading[host] = NONE; claims[host] = 0; kernel_answered[host] = 0; third_heard[host] = 0;
        forget_answer(host)
}

inline sign_of_life(host) {
#ifndef MUTANT_LIFE_IGNORED
        void_reading(host)
#else
        skip
#endif
}

inline receive_view(host) {
        view[host] = flags;
#ifdef MUTANT_WITNESS_IGNORED
        view[host] = flags & ~HEARS
#else
        if
        :: flags & HEARS -> sign_of_life(host)
        :: else
        fi
#endif
}

inline end_session(host, peer) {
        connected[AT(host, peer)] = 0;
        if
        :: host != 0 && peer != 0 ->
                for (i : 1 .. N - 1) {
                        do
                        :: nempty(inbox[i]) -> inbox[i]?_, _
                        :: empty(inbox[i]) -> break
                        od;
                        awaits_pong[i] = 0; has_asked[i] = 0
                }
        :: else
        fi
}

/* A command that was sent stays with the device. */
inline stop(host, new_state) {
        state[host] = new_state;
        gate_open[host] = gate_open[host] && new_state != OFF;
        order[host] = (order[host] == ORDERED && new_state != KERNEL -> 0 : order[host]);
        void_reading(host);
        view[host] = 0;
        end_session(host, (host + 1) % N);
        end_session(host, (host + N - 1) % N);
        for (i : 0 .. N - 1) { down[AT(host, i)] = 0 }
}

inline open_gate(host) {
        gate_open[host] = 1; cut_by[host] = N
}

inline receive_report() {
        for (i : 0 .. N - 1) {
                if
                :: epoch[AT(b, i)] > epoch[AT(a, i)] ->
                        epoch[AT(a, i)] = epoch[AT(b, i)]; down[AT(a, i)] = 0;
#ifndef MUTANT_ANY_EPOCH
                        if
                        :: i == PEER_OF(a) -> void_reading(a)
                        :: else
                        fi
#endif
                :: else
                fi;
                /* An absence proof has such a report from each connected host. */
                assert(!(down[AT(a, i)] && gate_open[i]))
        }
}

#ifdef MUTANT_PROBE_IGNORED
#define IS_SILENT 1
#define LIES      0
#else
#define IS_SILENT (!ANSWERS(a, b))
#define LIES      ANSWERS(a, b)
#endif

inline read(result) {
        void_reading(a);
        reading[a] = result;
        kernel_answered[a] = ANSWERS(a, b);
        if
        :: !IS_SILENT -> sign_of_life(a)
        :: else
        fi
}

#ifdef MUTANT_GATE_CLOSED
#define GATE_IS_OPEN 1
#else
#define GATE_IS_OPEN gate_open[a]
#endif
#ifdef MUTANT_MINORITY
#define CAN_LAST 1
#else
#define CAN_LAST HAS_MAJORITY
#endif
#define MAY_CLAIM (reading[a] == SAYS_ON && !connected[AB] && !down[AB] && !spent[a] && GATE_IS_OPEN && CAN_LAST)

#if defined(MUTANT_CLAIM_IGNORED)
#define DEFERS (view[a] & SPENT)
#elif defined(MUTANT_SPENT_IGNORED)
#define DEFERS ((view[a] & CLAIMS) && THIRD < a)
#else
#define DEFERS ((view[a] & SPENT) || ((view[a] & CLAIMS) && THIRD < a))
#endif
#ifdef MUTANT_NO_TURNS
#define HAS_TURN (fifth % 5 == 0)
#else
#define HAS_TURN (fifth == (a < b -> 0 : 5))
#endif
#define IS_OVERDUE(host) (order[(host) % N] == SENT + LAG_PARTS)

#define ACTS (READS && state[a] == UP)

init {
#ifdef ISOLATED
        d_step { for (b : 1 .. N - 1) { is_cut[AT(0, b)] = 1; is_cut[AT(b, 0)] = 1 }; b = 0 }
#endif
        do
        :: atomic {
                select(a : 0 .. N - 1);
                select(b : 0 .. N - 1);
                if
                :: d_step { a == b && state[a] != OFF && faults < FAULTS -> faults++; stop(a, OFF); skip }
                :: d_step { a == b && state[a] == UP && faults < FAULTS -> faults++; stop(a, HUNG); skip }
                :: d_step { a == b && state[a] == UP && faults < FAULTS -> faults++; stop(a, KERNEL); skip }
                :: d_step { a == b && state[a] == KERNEL -> state[a] = UP }
                :: d_step { a == b && state[a] == OFF -> state[a] = UP; epoch[AB]++ }
                :: d_step { a < b && !is_cut[AB] && faults < FAULTS -> faults++; is_cut[AB] = 1; is_cut[AT(b, a)] = 1 }
#ifndef ISOLATED
                :: d_step { a < b && is_cut[AB] -> is_cut[AB] = 0; is_cut[AT(b, a)] = 0 }
#endif

                :: d_step { a != b && connected[AB] && !LINKED(a, b) -> end_session(a, b); skip }
                :: d_step {
                        a != b && !connected[AB] && LINKED(a, b) ->
                        connected[AB] = 1; down[AB] = 0;
                        if
                        :: READS -> sign_of_life(a)
                        :: else
                        fi;
                        skip
                }
                :: d_step { a != b && connected[AB] && LINKED(a, b) -> receive_report(); skip }
                :: d_step { a != b && connected[AB] && LINKED(a, b) && epoch[AT(b, a)] == epoch[AT(a, a)] -> open_gate(a) }
                :: d_step { N == 2 && ACTS && down[AB] -> assert(!gate_open[b]); open_gate(a) }

                :: d_step { ACTS && !connected[AB] && (state[b] == OFF || LIES) -> read(SAYS_OFF); skip }
                :: d_step {
                        ACTS && reading[a] == SAYS_OFF && !connected[AB] && HAS_MAJORITY && WITNESS_AGREES ->
                        assert(state[b] == OFF || epoch[AB] < epoch[AT(b, b)]);
                        down[AB] = 1
                }

#if N == 3
                /* Host 2 claims nothing about host 1, so the delays of host 0's PINGs do not matter. */
                :: d_step {
                        ACTS && a == 0 && reading[0] != NONE && HAS_WITNESS && LINKED(0, 2) ->
                        flags = connected[AT(2, 1)] * HEARS; has_answer[0] = 1; receive_view(0); skip
                }
                :: d_step {
                        ACTS && a != 0 && (claims[a] || reading[a] == SAYS_OFF) && HAS_WITNESS && LINKED(1, 2) && !awaits_pong[a] ->
                        inbox[THIRD]!0, VIEW_OF(a); awaits_pong[a] = 1; has_asked[a] = 1
                }
                :: d_step {
                        ACTS && a != 0 && HAS_WITNESS && len(inbox[a]) > 0 ->
                        inbox[a]?is_pong, flags;
                        has_answer[a] = has_answer[a] || (is_pong && has_asked[a]);
                        receive_view(a);
                        if
                        :: is_pong -> awaits_pong[a] = 0; has_asked[a] = 0
                        :: else -> inbox[THIRD]!1, VIEW_OF(a)
                        fi;
                        skip
                }
#endif

#ifdef TURNS
                :: d_step { ACTS && !connected[AB] && state[b] != OFF -> read(SAYS_ON); skip }
                :: d_step {
                        ACTS && MAY_CLAIM && !claims[a] ->
                        claims[a] = 1; forget_answer(a); third_heard[a] = N == 3 && connected[AT(THIRD, b)]
                }
                :: d_step {
                        ACTS && MAY_CLAIM && claims[a] && WITNESS_AGREES && !(HAS_WITNESS && DEFERS) && HAS_TURN ->
                        assert(!kernel_answered[a] && !third_heard[a]);
                        spent[a] = 1; order[a] = ORDERED; void_reading(a)
                }
                :: d_step { READS && order[a] == ORDERED -> order[a] = 0; spent[a] = 0 }
                :: d_step { READS && order[a] == ORDERED && fifth % 5 < SEND_PARTS -> order[a] = SENT }
                :: d_step {
                        READS && order[a] >= SENT ->
                        assert(!was_cut[b] && cut_by[a] != b);
                        order[a] = 0; was_cut[b] = 1; cut_by[b] = a; stop(b, OFF); skip
                }
                :: d_step {
                        a == 0 && b == 0 && !IS_OVERDUE(0) && !IS_OVERDUE(1) && !IS_OVERDUE(2) ->
                        fifth = (fifth + 1) % 10;
                        for (i : 0 .. N - 1) {
                                order[i] = (order[i] >= SENT -> order[i] + 1 : (fifth % 5 == SEND_PARTS -> 0 : order[i]))
                        }
                        skip
                }
#endif
                :: else
                fi;
                d_step {
                        for (a : 0 .. N - 1) {
                                b = PEER_OF(a);
                                claims[a] = claims[a] && MAY_CLAIM;
                                kernel_answered[a] = kernel_answered[a] && ANSWERS(a, b);
                                third_heard[a] = third_heard[a] && claims[a] && connected[AT(THIRD, b)]
                        }
                        a = 0; b = 0; i = 0; flags = 0; is_pong = 0
                }
        }
        od
}
