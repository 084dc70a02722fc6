/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The rules of src/fenced-exec/peers/power. Hosts lose power, boot, hang, and lose their services while their kernel answers, which also
 * restarts the executor. Each link is cut and repaired on its own, and each host notices that at any later time. A device says "off" wrongly
 * while the probe is answered and it has no command. Readings and views never expire, and a request always waits.
 *
 * Two hosts read each other. Of three, hosts 1 and 2 read host 0 and exchange delayed PINGs about it, and host 0 reads host 1.
 *
 * With TURNS, they also power each other off, repeat a command that had no effect, and switch the peer on again. Time passes in fifths of a
 * turn on the shared clock, and a run lasts less than ten minutes.
 *
 * With SIGNS, the link of two hosts fails once, and each may lose its carrier or quorum with it. That either lasts, or is a short outage that
 * both see, in which a sign can return up to a turn before the link.
 *
 * Checked: there is no evidence for an epoch that still runs, and no host relies on it for an open gate. No command is sent for a host
 * whose kernel has answered since the reading, or that a third host has heard since the claim. No host is powered off twice, and never both
 * sides of a split. A short outage powers no host off, and a lasting one not the better-connected host. A host that was powered off is
 * remembered until it is on, and no host is switched on without a command. hosts.pml has the rest of the start gate, and the exchange of
 * evidence.
 *
 * N hosts; at most FAULTS faults, and LOSSES lost probes. With ISOLATED, the links of host 0 are cut throughout. Each MUTANT_* removes one
 * rule or assumption. */

#ifndef LOSSES
#define LOSSES 0
#endif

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

/* A stored command. Without wants_on, it stands for WANT_OFF and WANT_OFF_WITHDRAWN, which differ only when no request waits. */
#define REVOCABLE 1 /* until its job reports that it was not sent */
#define KEPT      2

/* The signs that a fault is a host's own. A higher sum is worse. */
#define NO_CARRIER 1
#define NO_QUORUM  2

/* The link, with SIGNS */
#define WHOLE   0
#define OUTAGE  1
#define LASTING 2
#define ENDED   3 /* or another fault has come on top */

/* In turns */
#define OUTAGE_TURNS 3
#define DELAY_TURNS  6
#define HOLD_TURNS   2
#ifdef MUTANT_RANKS_EQUAL
#define RANK_TURNS 0
#else
#define RANK_TURNS 4
#endif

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
byte commanded[N];
bit wants_on[N];

byte signs[N];
byte waited[N]; /* turns with a sign, since the peer was lost */
byte hold[N]; /* turns to wait after a sign has ended; stored */
byte link_fault, outage_turns;
bit must_forward; /* a turn has ended since a sign did */

/* Its witness */
chan inbox[N] = [2] of { bit, byte }; /* whether it is a PONG, and the view */
bit awaits_pong[N];
bit has_asked[N]; /* that PING is newer than the reading and the claim */
bit has_answer[N];
byte view[N];

/* For the checks */
bit kernel_answered[N]; /* ever since the reading */
bit third_heard[N]; /* ever since the claim */
bit probe_was_lost[N]; /* that of the reading */
bit ordered_wrongly[N]; /* the kernel has answered ever since the reading of the order */
bit may_have_sent[N]; /* for all that the host can know */
bit was_cut[N];
byte owed_by[N] = N; /* that host must switch this one on */
byte cut_by[N] = N; /* until its gate opens again */

byte faults, losses, a, b, i, flags;
bit is_pong;

#define PEER_OF(host)       ((host) == 0 -> 1 : 0)
#define ANSWERS(host, peer) (!is_cut[AT(host, peer)] && (state[peer] == UP || state[peer] == KERNEL))
#define LINKED(host, peer)  (!is_cut[AT(host, peer)] && state[host] == UP && state[peer] == UP)
#define VIEW_OF(host)       (connected[AT(host, 0)] * HEARS + claims[host] * CLAIMS + (spent[host] || commanded[host]) * SPENT)

#define HAS_WITNESS  (N == 3 && connected[AT(a, THIRD)])
#define HAS_MAJORITY (N == 2 || HAS_WITNESS)
#define WITNESS_AGREES (!HAS_WITNESS || (has_answer[a] && !(view[a] & HEARS)))

inline forget_answer(host) {
        has_asked[host] = 0; has_answer[host] = 0
}

inline void_reading(host) {
        reading[host] = NONE; claims[host] = 0; kernel_answered[host] = 0; third_heard[host] = 0; probe_was_lost[host] = 0;
        forget_answer(host)
}

inline forget_command(host) {
        commanded[host] = 0; wants_on[host] = 0
}

inline sign_of_life(host) {
#ifdef MUTANT_LIFE_ENDS_COMMAND
        forget_command(host);
#endif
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
        may_have_sent[host] = may_have_sent[host] || commanded[host] == REVOCABLE;
        commanded[host] = (commanded[host] -> KEPT : 0);
#ifdef MUTANT_COMMAND_NOT_STORED
        forget_command(host);
#endif
        order[host] = (order[host] == ORDERED && new_state != KERNEL -> 0 : order[host]);
        waited[host] = 0;
#ifdef MUTANT_HOLD_NOT_STORED
        hold[host] = 0;
#endif
        link_fault = (link_fault == LASTING || (link_fault == OUTAGE && new_state != KERNEL) -> ENDED : link_fault);
        void_reading(host);
        view[host] = 0;
        end_session(host, (host + 1) % N);
        end_session(host, (host + N - 1) % N);
        for (i : 0 .. N - 1) { down[AT(host, i)] = 0 }
}

inline boot(host) {
        state[host] = UP; epoch[AT(host, host)]++; owed_by[host] = N
}

/* The job has not sent its command. */
inline end_order(host) {
        order[host] = 0;
#ifndef MUTANT_UNSENT_COMMAND_KEPT
        commanded[host] = (commanded[host] == REVOCABLE -> 0 : commanded[host])
#endif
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
#define LIES      (ANSWERS(a, b) && !commanded[a])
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

/* A device that is off drops its command. */
inline confirm_off() {
        if
#ifdef MUTANT_FOUND_OFF_SWITCHED_ON
        :: state[b] == OFF && order[a] != ORDERED ->
#else
        :: commanded[a] && order[a] != ORDERED ->
#endif
                wants_on[a] = 1; spent[a] = 1; order[a] = 0
        :: else
        fi
}

#if defined(MUTANT_CARRIER_IGNORED)
#define SEEN(host) (signs[host] & NO_QUORUM)
#elif defined(MUTANT_QUORUM_IGNORED)
#define SEEN(host) (signs[host] & NO_CARRIER)
#else
#define SEEN(host) signs[host]
#endif
#define WAIT_TURNS(host) (SEEN(host) -> DELAY_TURNS + (SEEN(host) - 1) * RANK_TURNS : 0)
#define WAITS(host)      (waited[host] < WAIT_TURNS(host) || hold[host] > 0)
#define IS_BETTER(host)  (link_fault == LASTING && signs[host] < signs[PEER_OF(host)])
#define TURN_OF(host)    (host * 5)

/* The better-connected host notices the loss within a turn, and then uses its first turn. */
#define IS_DUE(host) \
        (IS_BETTER(host) && (order[host] == ORDERED || (fifth % 5 == 4 && connected[AT(host, PEER_OF(host))]) || \
                             (fifth == TURN_OF(host) && !WAITS(host) && order[host] == 0)))
#define OUTAGE_IS_DUE (link_fault == OUTAGE && is_cut[1] && fifth % 5 == 4 && (must_forward || outage_turns == OUTAGE_TURNS))

inline end_sign(host) {
#ifndef MUTANT_CARRIER_RETURN_IGNORED
        hold[host] = (signs[host] & NO_CARRIER -> HOLD_TURNS : hold[host]);
#endif
        signs[host] = 0
}

inline count_turn() {
        for (i : 0 .. 1) {
                hold[i] = (hold[i] > 0 -> hold[i] - 1 : 0);
                waited[i] = waited[i] + (state[i] == UP && !connected[AT(i, 1 - i)] && waited[i] < WAIT_TURNS(i));
                /* A host without an executor cannot see the outage. */
                link_fault = (link_fault == OUTAGE && state[i] != UP -> ENDED : link_fault)
        }
        must_forward = link_fault == OUTAGE && is_cut[1] && (signs[0] == 0 || signs[1] == 0);
        outage_turns = (link_fault == OUTAGE && is_cut[1] -> outage_turns + 1 : 0)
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
#define MAY_CLAIM (reading[a] == SAYS_ON && !connected[AB] && !down[AB] && !spent[a] && GATE_IS_OPEN && CAN_LAST && !WAITS(a))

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

#ifdef MUTANT_NO_LAST_PROBE
#define LAST_PROBE_IS_SILENT 1
#else
#define LAST_PROBE_IS_SILENT IS_SILENT
#endif
#define MAY_SEND (READS && order[a] == ORDERED && fifth % 5 < SEND_PARTS && state[b] != OFF)

inline send() {
        assert(!ordered_wrongly[a]);
        order[a] = SENT;
        commanded[a] = KEPT;
        may_have_sent[a] = 1
}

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
                :: d_step { a == b && state[a] == OFF && owed_by[a] == N -> boot(a) }
                :: d_step { a == b && state[a] == OFF && owed_by[a] != N && faults < FAULTS -> faults++; was_cut[a] = wants_on[owed_by[a]]; boot(a) }
#ifdef SIGNS
                :: a < b && link_fault == WHOLE && faults == 0 && reading[0] == NONE && reading[1] == NONE ->
                        is_cut[AB] = 1; is_cut[AT(b, a)] = 1;
                        select(i : 0 .. 3); signs[0] = i;
                        select(i : 0 .. 3); signs[1] = i;
                        if
                        :: link_fault = LASTING
                        :: signs[0] && signs[1] -> link_fault = OUTAGE
                        fi
                :: d_step { a == b && link_fault == OUTAGE && signs[a] -> end_sign(a) }
                :: d_step {
                        a < b && link_fault == OUTAGE && is_cut[AB] && !((signs[0] | signs[1]) & NO_CARRIER) ->
                        is_cut[AB] = 0; is_cut[AT(b, a)] = 0; must_forward = 0; outage_turns = 0
                }
#else
                :: d_step { a < b && !is_cut[AB] && faults < FAULTS -> faults++; is_cut[AB] = 1; is_cut[AT(b, a)] = 1 }
#ifndef ISOLATED
                :: d_step { a < b && is_cut[AB] -> is_cut[AB] = 0; is_cut[AT(b, a)] = 0 }
#endif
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

                :: d_step { ACTS && !connected[AB] && (state[b] == OFF || LIES) -> read(SAYS_OFF); confirm_off(); skip }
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
                        ACTS && !connected[AB] && ANSWERS(a, b) && losses < LOSSES ->
                        losses++; void_reading(a); reading[a] = SAYS_ON; kernel_answered[a] = 1; probe_was_lost[a] = 1
                }
                :: d_step {
                        ACTS && MAY_CLAIM && !claims[a] ->
                        claims[a] = 1; forget_answer(a); third_heard[a] = N == 3 && connected[AT(THIRD, b)]
                }
                :: d_step {
                        ACTS && MAY_CLAIM && claims[a] && order[a] == 0 && WITNESS_AGREES && !(HAS_WITNESS && DEFERS) && HAS_TURN ->
                        assert((!kernel_answered[a] || probe_was_lost[a]) && !third_heard[a]);
                        ordered_wrongly[a] = kernel_answered[a];
                        commanded[a] = (commanded[a] -> KEPT : REVOCABLE);
                        order[a] = ORDERED; void_reading(a)
                }
                :: d_step { READS && order[a] == ORDERED && !IS_BETTER(a) -> end_order(a) }
                :: d_step { MAY_SEND && LAST_PROBE_IS_SILENT -> send() }
                :: d_step { MAY_SEND && !LAST_PROBE_IS_SILENT && losses < LOSSES -> losses++; send() }
                /* The device ignores the command. */
                :: d_step { READS && order[a] >= SENT && !IS_BETTER(a) -> end_order(a) }
                :: d_step {
                        READS && order[a] >= SENT ->
                        assert(!was_cut[b] && cut_by[a] != b);
                        assert(link_fault != OUTAGE && !IS_BETTER(b));
                        owed_by[b] = (state[b] != OFF -> a : owed_by[b]);
                        was_cut[b] = state[b] != OFF;
                        order[a] = 0; cut_by[b] = a; stop(b, OFF); skip
                }
                :: d_step { ACTS && wants_on[a] && state[b] == OFF -> assert(may_have_sent[a]); boot(b) }
                /* The device says "on", or the peer answers, when no command can take effect any more. */
                :: d_step { ACTS && commanded[a] && order[a] == 0 && state[b] != OFF -> forget_command(a); may_have_sent[a] = 0 }
                :: d_step {
                        a == 0 && b == 0 && !IS_OVERDUE(0) && !IS_OVERDUE(1) && !IS_OVERDUE(2) && !IS_DUE(0) && !IS_DUE(1) && !OUTAGE_IS_DUE ->
                        fifth = (fifth + 1) % 10;
                        for (i : 0 .. N - 1) {
                                if
                                :: order[i] >= SENT -> order[i]++
                                :: order[i] == ORDERED && fifth % 5 == SEND_PARTS -> end_order(i)
                                :: else
                                fi
                        }
#ifdef SIGNS
                        if
                        :: fifth % 5 == 0 -> count_turn()
                        :: else
                        fi;
#endif
                        skip
                }
#endif
                :: else
                fi;
                d_step {
                        for (a : 0 .. N - 1) {
                                b = PEER_OF(a);
                                assert(owed_by[a] == N || commanded[owed_by[a]]);
#if defined(SIGNS) && !defined(MUTANT_QUORUM_RETURN_IGNORED)
                                hold[a] = (state[a] == UP && (SEEN(a) & NO_QUORUM) && waited[a] + HOLD_TURNS < DELAY_TURNS -> HOLD_TURNS : hold[a]);
#endif
#ifdef SIGNS
                                /* A reading does not outlast a wait. */
                                if
                                :: WAITS(a) && reading[a] == SAYS_ON -> void_reading(a)
                                :: else
                                fi;
                                waited[a] = (signs[a] -> waited[a] : 0);
#endif
                                ordered_wrongly[a] = ordered_wrongly[a] && order[a] == ORDERED && ANSWERS(a, b);
                                claims[a] = claims[a] && MAY_CLAIM;
                                kernel_answered[a] = kernel_answered[a] && ANSWERS(a, b);
                                third_heard[a] = third_heard[a] && claims[a] && connected[AT(THIRD, b)]
                        }
                        a = 0; b = 0; i = 0; flags = 0; is_pong = 0
                }
        }
        od
}
