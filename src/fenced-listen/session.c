/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "session.h"

#include <string.h>

/* PACKET and HANDSHAKE count from the start of the session, the others from the start of the phase. */
typedef enum Until {
        UNTIL_NEVER = 0,
        UNTIL_PACKET,
        UNTIL_HANDSHAKE,
        UNTIL_CONNECT,
        UNTIL_WRITE,
        UNTIL_DRAIN,
} Until;

static const struct {
        SessionStep step;
        Until until;
        size_t size; /* bytes from or to the guest */
} phases[_PHASE_MAX] = {
        [PHASE_END] = { STEP_DONE },
        [PHASE_PACKET] = { STEP_AWAIT, UNTIL_PACKET, WIRE_PACKET_SIZE },
        [PHASE_OPEN] = { STEP_CALL, UNTIL_HANDSHAKE },
        [PHASE_CONNECT] = { STEP_CONNECT, UNTIL_CONNECT },
        [PHASE_CHALLENGE] = { STEP_READ, UNTIL_HANDSHAKE, WIRE_CHALLENGE_SIZE },
        [PHASE_PROVE] = { STEP_CALL, UNTIL_HANDSHAKE },
        [PHASE_ANSWER] = { STEP_WRITE, UNTIL_HANDSHAKE, WIRE_MAC_SIZE + WIRE_CHALLENGE_SIZE },
        [PHASE_RESPONSE] = { STEP_AWAIT, UNTIL_HANDSHAKE, WIRE_MAC_SIZE },
        [PHASE_COMMIT] = { STEP_CALL, UNTIL_NEVER },
        [PHASE_REPLY] = { STEP_WRITE, UNTIL_WRITE },
        [PHASE_DRAIN] = { STEP_DRAIN, UNTIL_DRAIN },
        [PHASE_REPORT] = { STEP_REPORT, UNTIL_DRAIN },
};

void session_init(
        Session *c, const Phase *flow, const Phase *unsigned_flow, WireKind kind, uint64_t now_usec) {
        *c = (Session){
                .flow = flow,
                .unsigned_flow = unsigned_flow,
                .kind = kind,
                .started_usec = now_usec,
                .entered_usec = now_usec,
        };
}

void session_clear(Session *c) {
        static const Phase end = PHASE_END;

        free(c->reply);
        *c = (Session){ .flow = &end };
}

Phase session_phase(const Session *c) {
        return *c->flow;
}

SessionStep session_step(const Session *c) {
        return phases[*c->flow].step;
}

static uint64_t earlier(uint64_t a, uint64_t b) {
        return a < b ? a : b;
}

uint64_t session_deadline(const Session *c, const Limits *limits) {
        uint64_t handshake = c->started_usec + limits->handshake_usec;

        switch (phases[*c->flow].until) {
        case UNTIL_PACKET:
                return earlier(c->started_usec + limits->packet_usec, handshake);
        case UNTIL_HANDSHAKE:
                return handshake;
        case UNTIL_CONNECT:
                return earlier(c->entered_usec + limits->connect_usec, handshake);
        case UNTIL_WRITE:
                return c->entered_usec + limits->write_usec;
        case UNTIL_DRAIN:
                return c->entered_usec + limits->drain_usec;
        case UNTIL_NEVER:
                break;
        }
        return UINT64_MAX;
}

void session_advance(Session *c, uint64_t now_usec) {
        if (*c->flow != PHASE_END)
                c->flow++;
        c->entered_usec = now_usec;
        c->done = 0;
}

void session_refuse(Session *c, uint64_t now_usec) {
        static const Phase flow[] = { PHASE_REPORT, PHASE_END };

        c->flow = flow;
        c->entered_usec = now_usec;
        c->done = 0;
}

size_t session_size(const Session *c) {
        return *c->flow == PHASE_REPLY ? c->reply_size : phases[*c->flow].size;
}

RefusalReason session_received(Session *c, uint64_t now_usec) {
        Request r;

        if (*c->flow == PHASE_PACKET && c->unsigned_flow && wire_is_unsigned(c->in)) {
                c->flow = c->unsigned_flow;
                c->kind = WIRE_UNSIGNED;
        }
        if (*c->flow == PHASE_PACKET && wire_decode_packet(c->in, c->kind, &r) < 0)
                return REFUSED_SYNTAX;
        session_advance(c, now_usec);
        return 0;
}

const uint8_t *session_pending(const Session *c, size_t *ret_size) {
        *ret_size = session_size(c) - c->done;
        return (*c->flow == PHASE_REPLY ? c->reply : c->answer) + c->done;
}

void session_sent(Session *c, size_t n, uint64_t now_usec) {
        c->done += n;
        if (c->done == session_size(c))
                session_advance(c, now_usec);
}

void session_proved(Session *c, const uint8_t response[static WIRE_MAC_SIZE],
        const uint8_t challenge[static WIRE_CHALLENGE_SIZE], uint64_t now_usec) {
        memcpy(c->answer, response, WIRE_MAC_SIZE);
        memcpy(c->answer + WIRE_MAC_SIZE, challenge, WIRE_CHALLENGE_SIZE);
        session_advance(c, now_usec);
}

int session_committed(Session *c, const void *reply, size_t size, uint64_t now_usec) {
        if (size == 0 || size > REPLY_MAX)
                return -EMSGSIZE;
        c->reply = malloc(size);
        if (!c->reply)
                return -ENOMEM;
        memcpy(c->reply, reply, size);
        c->reply_size = size;
        session_advance(c, now_usec);
        return 0;
}
