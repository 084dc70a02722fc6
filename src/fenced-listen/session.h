/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The protocol state machine of one request: its phases, their sizes and their deadlines. No I/O; the caller passes
 * CLOCK_MONOTONIC in usec.
 *
 *   tcp        PACKET -> OPEN -> CHALLENGE -> PROVE -> ANSWER -> RESPONSE
 *                -> COMMIT -> REPLY -> DRAIN -> END
 *   multicast  OPEN -> CONNECT -> CHALLENGE -> ... as tcp
 *   vsock      as tcp; for a packet without hash: PACKET -> OPEN -> COMMIT -> ... as tcp
 *   refused    REPORT -> END
 *
 * A flow is an array of phases that ends with PHASE_END (transport.c). */

#include "basic/names.h"
#include "listener-limits.h"
#include "protocol/wire.h"

typedef enum ListenerPhase {
        PHASE_END = 0, /* close */
        PHASE_PACKET, /* the guest's request */
        PHASE_OPEN, /* the executor authenticates the packet */
        PHASE_CONNECT, /* call the guest back */
        PHASE_CHALLENGE, /* the guest's challenge */
        PHASE_PROVE, /* the executor responds to it and challenges the guest */
        PHASE_ANSWER, /* response and challenge, to the guest */
        PHASE_RESPONSE, /* the guest's response */
        PHASE_COMMIT, /* the executor runs the request */
        PHASE_REPLY, /* the result, to the guest */
        PHASE_DRAIN, /* until the guest closes: a reset caused by our close could discard the result */
        PHASE_REPORT, /* the executor logs the refusal and the remote address */
        _PHASE_MAX,
} ListenerPhase;

/* The kind of I/O that a phase needs. */
typedef enum SessionStep {
        STEP_DONE,
        STEP_READ, /* read from the guest */
        STEP_AWAIT, /* wait for input that the executor will read from the connection (names.h) */
        STEP_WRITE, /* write to the guest */
        STEP_CALL, /* call the executor */
        STEP_CONNECT,
        STEP_DRAIN,
        STEP_REPORT, /* call the executor, even if the guest has hung up */
} SessionStep;

typedef struct ListenerSession {
        const ListenerPhase *flow, *unsigned_flow;
        WireKind kind;
        uint64_t started_usec, entered_usec; /* start of the session and of its phase */
        uint8_t in[WIRE_PACKET_SIZE];
        uint8_t answer[WIRE_MAC_SIZE + WIRE_CHALLENGE_SIZE];
        uint8_t *reply; /* owned */
        size_t reply_size;
        size_t done; /* bytes sent in this phase */
} ListenerSession;

/* The flows must outlive *session. unsigned_flow: see ListenerTransport. It begins with PHASE_PACKET. */
void session_init(ListenerSession *session, const ListenerPhase *flow, const ListenerPhase *unsigned_flow,
        WireKind kind, uint64_t now_usec);
void session_clear(ListenerSession *session);

ListenerPhase session_phase(const ListenerSession *session);
SessionStep session_step(const ListenerSession *session);

/* The deadline of this phase, UINT64_MAX during COMMIT. A guest cannot extend it. */
uint64_t session_deadline(const ListenerSession *session, const ListenerLimits *limits);

/* How many bytes the guest sends or receives in this phase. */
size_t session_size(const ListenerSession *session);

/* STEP_READ, STEP_AWAIT: session->in is complete. REFUSED_SYNTAX for a packet that is not canonical. */
[[nodiscard]] RefusalReason session_received(ListenerSession *session, uint64_t now_usec);

/* STEP_WRITE: the next bytes to send, never 0. */
const uint8_t *session_pending(const ListenerSession *session, size_t *ret_size);
void session_sent(ListenerSession *session, size_t n, uint64_t now_usec);

/* Jumps to PHASE_REPORT from any phase. */
void session_refuse(ListenerSession *session, uint64_t now_usec);

/* Ends a phase in which the guest sends and receives nothing. */
void session_advance(ListenerSession *session, uint64_t now_usec);

/* The executor's answers in PHASE_PROVE and PHASE_COMMIT. */
void session_proved(ListenerSession *session, const uint8_t response[static WIRE_MAC_SIZE],
        const uint8_t challenge[static WIRE_CHALLENGE_SIZE], uint64_t now_usec);
/* Copies 1..REPLY_MAX bytes; -EMSGSIZE for another size, -ENOMEM. */
int session_committed(ListenerSession *session, const void *reply, size_t size, uint64_t now_usec);
