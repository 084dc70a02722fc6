/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Open leaves the guest's challenge in the socket, and Prove answers it. */

#include <sys/ioctl.h>

#include "bus-fixture.h"

static int n_unread(const Fixture *f) {
        int n;

        cr_assert_eq(ioctl(f->host, FIONREAD, &n), 0);
        return n;
}

/* The guest sends an off request and the first n bytes of its challenge. */
static void open_with(Fixture *f, const AuthKey *key, size_t n, Call *c) {
        uint8_t bytes[WIRE_PACKET_SIZE + WIRE_CHALLENGE_SIZE];
        sd_bus_message *m = new_call(f->bus, "Open");

        make_packet(key, ACTION_OFF, "vm1", bytes);
        memcpy(bytes + WIRE_PACKET_SIZE, guest_challenge, n);
        cr_assert_eq(send(f->guest, bytes, WIRE_PACKET_SIZE + n, 0), (ssize_t) (WIRE_PACKET_SIZE + n));
        cr_assert_geq(sd_bus_message_append(m, "ha{sv}", f->host, 1, ORIGIN_TRANSPORT, "s", "tcp"), 0);
        send_call(f->bus, m, c);
        loop_until(f->event, c->done);
}

/* Checks the host's proof, answers its challenge, and expects the domain to be fenced. */
static void expect_fenced(Fixture *f, uint64_t id, const Call *proof) {
        uint8_t response[WIRE_MAC_SIZE];
        Call c;

        cr_assert_eq(auth_verify_response(f->key, HASH_SHA256, guest_challenge, proof->first), 0);
        cr_assert_eq(auth_respond(f->key, HASH_SHA256, proof->second, response), 0);
        commit(f, id, response, f->host, &c);
        loop_until(f->event, c.done);
        cr_assert_str_empty(c.error);
        cr_expect_eq(c.bytes[0], REPLY_SUCCESS);
        cr_expect_eq(n_acts(f), 1);
        free(c.bytes);
}

Test(bus_prove, a_challenge_that_came_with_the_packet_is_answered_by_prove) {
        uint8_t challenge[WIRE_CHALLENGE_SIZE];
        Fixture *f = fixture();
        Call c, proof;

        open_with(f, f->key, WIRE_CHALLENGE_SIZE, &c);
        cr_assert_str_empty(c.error);
        cr_assert_eq(recv(f->host, challenge, sizeof(challenge), MSG_DONTWAIT), WIRE_CHALLENGE_SIZE);
        cr_expect_eq(n_unread(f), 0);
        prove(f, c.id, challenge, &proof);
        expect_fenced(f, c.id, &proof);
        fixture_end(f);
}

Test(bus_prove, the_challenge_is_left_to_the_listener_even_if_it_is_incomplete) {
        static const size_t table[] = { 0, 1, WIRE_CHALLENGE_SIZE - 1, WIRE_CHALLENGE_SIZE };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                uint8_t rest[WIRE_CHALLENGE_SIZE];
                Fixture *f = fixture();
                Call opened, proof;

                open_with(f, f->key, table[i], &opened);
                cr_assert_str_empty(opened.error);
                cr_assert_eq(newest(f)->phase, PHASE_OPENED, "%zu", i);
                cr_assert_eq(n_unread(f), (int) table[i], "%zu", i);
                (void) recv(f->host, rest, sizeof(rest), MSG_DONTWAIT);
                prove(f, opened.id, guest_challenge, &proof);
                expect_fenced(f, opened.id, &proof);
                fixture_end(f);
        }
}

Test(bus_prove, a_packet_with_a_wrong_key_gets_no_proof) {
        _cleanup_(auth_key_freep) AuthKey *wrong = NULL;
        Fixture *f = fixture();
        Call c;

        cr_assert_eq(auth_key_new("another key of more than 32 bytes, wrong", 40, &wrong, NULL), 0);
        open_with(f, wrong, WIRE_CHALLENGE_SIZE, &c);
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED);
        cr_expect_eq(f->manager->guests.n, 0);
        fixture_end(f);
}

Test(bus_prove, the_guest_must_still_answer_our_challenge) {
        Fixture *f = fixture();
        Call opened, proof, c;

        open_with(f, f->key, 0, &opened);
        prove(f, opened.id, guest_challenge, &proof);
        commit(f, opened.id, proof.first, f->host, &c);
        loop_until(f->event, c.done);
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED);
        cr_expect(audited(f, "FENCE_DECISION=refuse\n"));
        cr_expect_eq(n_acts(f), 0);
        fixture_end(f);
}

Test(bus_prove, a_listener_that_asks_for_a_second_proof_is_dropped) {
        Fixture *f = fixture();
        Call opened, proof, c;

        open_with(f, f->key, 0, &opened);
        prove(f, opened.id, guest_challenge, &proof);
        prove(f, opened.id, guest_challenge, &c);
        cr_expect_str_not_empty(c.error);
        loop_until(f->event, sd_bus_is_open(f->bus) <= 0);
        cr_expect_eq(f->manager->guests.n, 0);
        fixture_end(f);
}
