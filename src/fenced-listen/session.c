/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "session.h"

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

void session_init(ListenerSession *session, const ListenerPhase *flow, const ListenerPhase *unsigned_flow,
        WireKind kind, uint64_t now_usec) {
        *session = (ListenerSession){
                .flow = flow,
                .unsigned_flow = unsigned_flow,
                .kind = kind,
                .started_usec = now_usec,
                .entered_usec = now_usec,
        };
}

void session_clear(ListenerSession *session) {
        static const ListenerPhase end = PHASE_END;

        free(session->reply);
        *session = (ListenerSession){ .flow = &end };
}

ListenerPhase session_phase(const ListenerSession *session) {
        return *session->flow;
}

SessionStep session_step(const ListenerSession *session) {
        return phases[*session->flow].step;
}

uint64_t session_deadline(const ListenerSession *session, const ListenerLimits *limits) {
        uint64_t handshake = session->started_usec + limits->handshake_usec;

        switch (phases[*session->flow].until) {
        case UNTIL_PACKET:
                return min_usec(session->started_usec + limits->packet_usec, handshake);
        case UNTIL_HANDSHAKE:
                return handshake;
        case UNTIL_CONNECT:
                return min_usec(session->entered_usec + limits->connect_usec, handshake);
        case UNTIL_WRITE:
                return session->entered_usec + limits->write_usec;
        case UNTIL_DRAIN:
                return session->entered_usec + limits->drain_usec;
        case UNTIL_NEVER:
                break;
        }
        return UINT64_MAX;
}

void session_advance(ListenerSession *session, uint64_t now_usec) {
        if (*session->flow != PHASE_END)
                session->flow++;
        session->entered_usec = now_usec;
        session->done = 0;
}

void session_refuse(ListenerSession *session, uint64_t now_usec) {
        static const ListenerPhase flow[] = { PHASE_REPORT, PHASE_END };

        session->flow = flow;
        session->entered_usec = now_usec;
        session->done = 0;
}

size_t session_size(const ListenerSession *session) {
        return *session->flow == PHASE_REPLY ? session->reply_size : phases[*session->flow].size;
}

RefusalReason session_received(ListenerSession *session, uint64_t now_usec) {
        Request request;

        if (*session->flow == PHASE_PACKET && session->unsigned_flow && wire_is_unsigned(session->in)) {
                session->flow = session->unsigned_flow;
                session->kind = WIRE_UNSIGNED;
        }
        if (*session->flow == PHASE_PACKET && wire_decode_packet(session->in, session->kind, &request) < 0)
                return REFUSED_SYNTAX;
        session_advance(session, now_usec);
        return 0;
}

const uint8_t *session_pending(const ListenerSession *session, size_t *ret_size) {
        *ret_size = session_size(session) - session->done;
        return (*session->flow == PHASE_REPLY ? session->reply : session->answer) + session->done;
}

void session_sent(ListenerSession *session, size_t n, uint64_t now_usec) {
        session->done += n;
        if (session->done == session_size(session))
                session_advance(session, now_usec);
}

void session_proved(ListenerSession *session, const uint8_t response[static WIRE_MAC_SIZE],
        const uint8_t challenge[static WIRE_CHALLENGE_SIZE], uint64_t now_usec) {
        memcpy(session->answer, response, WIRE_MAC_SIZE);
        memcpy(session->answer + WIRE_MAC_SIZE, challenge, WIRE_CHALLENGE_SIZE);
        session_advance(session, now_usec);
}

int session_committed(ListenerSession *session, const void *reply, size_t size, uint64_t now_usec) {
        if (size == 0 || size > REPLY_MAX)
                return -EMSGSIZE;
        session->reply = malloc(size);
        if (!session->reply)
                return -ENOMEM;
        memcpy(session->reply, reply, size);
        session->reply_size = size;
        session_advance(session, now_usec);
        return 0;
}
