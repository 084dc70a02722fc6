/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <string.h>

#include "session.h"
#include "transport.h"
#include "vectors.h"

enum { START = 1000000 };

static const ListenerLimits limits = { .packet_usec = 3000,
        .handshake_usec = 10000,
        .connect_usec = 300,
        .write_usec = 7000,
        .drain_usec = 200 };

static const uint8_t *packet_of(const char *name) {
        for (size_t i = 0; i < ELEMENTSOF(vector_packets); i++)
                if (strcmp(vector_packets[i].name, name) == 0)
                        return vector_packets[i].packet;
        cr_assert_fail("no vector %s", name);
        abort();
}

static void start(ListenerSession *c, const char *transport) {
        const ListenerTransport *t = transport_find(transport);

        session_init(c, t->flow, t->unsigned_flow, t->kind, START);
}

static RefusalReason feed(ListenerSession *c, const uint8_t *bytes, size_t n) {
        cr_assert_eq(session_size(c), n);
        memcpy(c->in, bytes, n);
        return session_received(c, START);
}

static void expect_written(ListenerSession *c, const uint8_t *bytes, size_t n, size_t chunk, uint64_t now) {
        while (n > 0) {
                size_t size;
                const uint8_t *pending = session_pending(c, &size);

                cr_assert_eq(session_step(c), STEP_WRITE);
                cr_assert_eq(size, n);
                size = size < chunk ? size : chunk;
                cr_assert_eq(memcmp(pending, bytes, size), 0);
                session_sent(c, size, now);
                bytes += size;
                n -= size;
        }
}

/* From the guest's challenge on. */
static void run_handshake(ListenerSession *c, size_t chunk) {
        static const uint8_t reply[3] = { 1, 2, 3 };
        const struct VectorHandshake *v = vector_handshakes;
        uint8_t answer[128];

        memcpy(answer, v->host_response, 64);
        memcpy(answer + 64, v->host_challenge, 64);
        cr_assert_eq(session_phase(c), PHASE_CHALLENGE);
        cr_assert_eq(session_step(c), STEP_READ);
        cr_assert_eq(feed(c, v->guest_challenge, 64), 0);
        cr_assert_eq(session_phase(c), PHASE_PROVE);
        cr_assert_eq(memcmp(c->in, v->guest_challenge, 64), 0);
        session_proved(c, v->host_response, v->host_challenge, START);
        cr_assert_eq(session_phase(c), PHASE_ANSWER);
        expect_written(c, answer, sizeof(answer), chunk, START);
        cr_assert_eq(session_phase(c), PHASE_RESPONSE);
        cr_assert_eq(session_step(c), STEP_AWAIT);
        cr_assert_eq(feed(c, v->guest_response, 64), 0);
        cr_assert_eq(session_phase(c), PHASE_COMMIT);
        cr_assert_eq(session_committed(c, reply, sizeof(reply), START), 0);
        cr_assert_eq(session_phase(c), PHASE_REPLY);
        expect_written(c, reply, sizeof(reply), chunk, START);
        cr_assert_eq(session_step(c), STEP_DRAIN);
        session_advance(c, START);
        cr_assert_eq(session_step(c), STEP_DONE);
        session_advance(c, START);
        cr_assert_eq(session_step(c), STEP_DONE);
}

Test(session, completes_with_any_partial_writes) {
        static const size_t chunks[] = { 1, 3, 63, 64, 127, 1000 };

        for (size_t i = 0; i < ELEMENTSOF(chunks); i++) {
                ListenerSession c;

                start(&c, "tcp");
                cr_assert_eq(session_step(&c), STEP_AWAIT);
                cr_assert_eq(feed(&c, packet_of("exchange-tcp-status #0"), WIRE_PACKET_SIZE), 0);
                cr_assert_eq(session_phase(&c), PHASE_OPEN);
                session_advance(&c, START);
                run_handshake(&c, chunks[i]);
                session_clear(&c);
        }
}

Test(session, of_a_datagram_is_opened_before_the_guest_is_called) {
        ListenerSession c;

        start(&c, "multicast");
        cr_assert_eq(session_phase(&c), PHASE_OPEN);
        session_advance(&c, START);
        cr_assert_eq(session_step(&c), STEP_CONNECT);
        session_advance(&c, START);
        run_handshake(&c, 64);
        session_clear(&c);
}

static void make_unsigned(uint8_t packet[static WIRE_PACKET_SIZE]) {
        Request r = { .action = ACTION_OFF, .hash = HASH_NONE, .target = "vm", .seqno = { 1 } };

        cr_assert_eq(wire_encode_packet(&r, WIRE_UNSIGNED, packet), 0);
}

Test(session, of_a_packet_without_hash_has_no_challenges_and_is_for_vsock_only) {
        uint8_t packet[WIRE_PACKET_SIZE];
        ListenerSession c;

        make_unsigned(packet);
        start(&c, "vsock");
        cr_assert_eq(feed(&c, packet, sizeof(packet)), 0);
        cr_expect_eq(c.kind, WIRE_UNSIGNED);
        cr_expect_eq(session_phase(&c), PHASE_OPEN);
        session_advance(&c, START);
        cr_expect_eq(session_phase(&c), PHASE_COMMIT);
        cr_expect_eq(session_committed(&c, "", 1, START), 0);
        cr_expect_eq(session_phase(&c), PHASE_REPLY);
        session_clear(&c);

        packet[WIRE_MAC_OFFSET] = 1;
        start(&c, "vsock");
        cr_expect_eq(feed(&c, packet, sizeof(packet)), REFUSED_SYNTAX);
        session_clear(&c);

        packet[WIRE_MAC_OFFSET] = 0;
        start(&c, "tcp");
        cr_expect_eq(feed(&c, packet, sizeof(packet)), REFUSED_SYNTAX);
        session_clear(&c);
}

Test(session, of_a_signed_packet_is_the_same_over_vsock) {
        ListenerSession c;

        start(&c, "vsock");
        cr_assert_eq(feed(&c, packet_of("exchange-vsock-off #0"), WIRE_PACKET_SIZE), 0);
        cr_expect_eq(c.kind, WIRE_STREAM);
        session_advance(&c, START);
        run_handshake(&c, 64);
        session_clear(&c);
}

Test(session, refuses_a_packet_that_is_not_canonical) {
        uint8_t packet[WIRE_PACKET_SIZE];
        ListenerSession c;

        memcpy(packet, packet_of("exchange-tcp-status #0"), sizeof(packet));
        packet[0] = 0xff;
        start(&c, "tcp");
        cr_assert_eq(feed(&c, packet, sizeof(packet)), REFUSED_SYNTAX);
        session_refuse(&c, START + 500);
        cr_assert_eq(session_step(&c), STEP_REPORT);
        cr_assert_eq(session_deadline(&c, &limits), START + 700);
        session_advance(&c, START + 600);
        cr_assert_eq(session_step(&c), STEP_DONE);
        session_clear(&c);
        start(&c, "tcp");
        cr_assert_eq(feed(&c, packet_of("exchange-mcast-status #0"), WIRE_PACKET_SIZE), REFUSED_SYNTAX);
        session_clear(&c);
}

Test(session, has_fixed_deadlines) {
        static const struct {
                ListenerPhase phase;
                uint64_t entered, deadline;
        } rows[] = {
                { PHASE_PACKET, START, START + 3000 },
                { PHASE_PACKET, START + 2999, START + 3000 },
                { PHASE_OPEN, START + 5000, START + 10000 },
                { PHASE_CONNECT, START + 5000, START + 5300 },
                { PHASE_CONNECT, START + 9900, START + 10000 },
                { PHASE_CHALLENGE, START + 9000, START + 10000 },
                { PHASE_PROVE, START + 9000, START + 10000 },
                { PHASE_ANSWER, START + 9000, START + 10000 },
                { PHASE_RESPONSE, START + 9000, START + 10000 },
                { PHASE_COMMIT, START + 9000, UINT64_MAX },
                { PHASE_REPLY, START + 90000, START + 97000 },
                { PHASE_DRAIN, START + 90000, START + 90200 },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                const ListenerPhase flow[] = { PHASE_END, rows[i].phase, PHASE_END };
                ListenerSession c;

                session_init(&c, flow + 1, NULL, WIRE_STREAM, START);
                c.entered_usec = rows[i].entered;
                c.done = 10;
                cr_expect_eq(session_deadline(&c, &limits), rows[i].deadline, "row %zu", i);
        }
}

Test(session, rejects_an_empty_or_oversized_reply) {
        static const ListenerPhase flow[] = { PHASE_COMMIT, PHASE_REPLY, PHASE_END };
        _cleanup_free_ uint8_t *bytes = calloc(1, REPLY_MAX + 1);
        ListenerSession c;

        session_init(&c, flow, NULL, WIRE_STREAM, START);
        cr_expect_eq(session_committed(&c, bytes, 0, START), -EMSGSIZE);
        cr_expect_eq(session_committed(&c, bytes, REPLY_MAX + 1, START), -EMSGSIZE);
        cr_expect_eq(session_phase(&c), PHASE_COMMIT);
        cr_expect_null(c.reply);
        cr_expect_eq(session_committed(&c, bytes, REPLY_MAX, START), 0);
        session_clear(&c);
}
