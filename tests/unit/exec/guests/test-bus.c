/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "bus-fixture.h"

Test(bus, every_action_is_answered_and_audited) {
        Fixture *f = fixture();
        static const struct {
                Action action;
                const char *target;
                uint8_t reply;
                const char *field;
        } table[] = {
                { ACTION_STATUS, "vm1", REPLY_SUCCESS, "FENCE_RESULT=status-on\n" },
                { ACTION_STATUS, "vm5", REPLY_OFF, "FENCE_RESULT=status-off\n" },
                { ACTION_OFF, "vm1", REPLY_SUCCESS, "FENCE_RESULT=off-proven\n" },
                { ACTION_REBOOT, "vm2", REPLY_SUCCESS, "FENCE_RESULT=rebooted\n" },
                { ACTION_ON, "vm5", REPLY_SUCCESS, "FENCE_RESULT=on\n" },
                { ACTION_MONITOR, "", REPLY_SUCCESS, "FENCE_RESULT=ok\n" },
                { ACTION_LIST, "", REPLY_LIST, "FENCE_RESULT=listed\n" },
                { ACTION_OFF, "vm3", REPLY_DENIED, "FENCE_DECISION=deny\n" }, /* exists, not a member */
                { ACTION_OFF, "nosuch", REPLY_DENIED, "FENCE_DECISION=deny\n" }, /* must look the same */
                { ACTION_STATUS, "ambiguous", REPLY_FAILURE, "FENCE_RESULT=ambiguous\n" },
                { ACTION_STATUS, "ambiguous2", REPLY_DENIED, "FENCE_DECISION=deny\n" }, /* not a member */
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                size_t before = f->n_audit;

                cr_expect_eq(request(f, table[i].action, table[i].target), table[i].reply, "%zu", i);
                cr_expect_eq(f->n_audit, before + 1, "%zu: one record per request", i);
                cr_expect(audited(f, table[i].field), "%zu: %s", i, f->audit[(f->n_audit - 1) % 16]);
                cr_expect(audited(f, "FENCE_KEY=web\n"));
                cr_expect(audited(f, "FENCE_SOURCE=127.0.0.1\n"));
        }
        cr_expect_eq(n_acts(f), 3);
        cr_expect_eq(request(f, ACTION_NULL, ""), REPLY_FAILURE);
        cr_expect_eq(f->n_audit, ELEMENTSOF(table), "null decides nothing");
        fixture_end(f);
}

Test(bus, a_list_shows_what_the_requester_may_list) {
        Fixture *f = fixture();
        Call c;

        ask(f, ACTION_LIST, "", &c);
        loop_until(f->event, c.done);
        /* five members, the end, the final byte */
        cr_assert_eq(c.size, 1 + 6 * WIRE_RECORD_SIZE + 1);
        Record r;
        cr_assert_eq(wire_decode_record(c.bytes + 1, &r), 1);
        cr_expect_str_eq(r.name, "slow");
        free(c.bytes);
        fixture_end(f);
}

Test(bus, an_unauthenticated_client_is_refused_with_one_record) {
        Fixture *f = fixture();
        _cleanup_(auth_key_freep) AuthKey *wrong = NULL;
        uint8_t packet[WIRE_PACKET_SIZE];
        Call c;

        cr_assert_eq(auth_key_new("another key of more than 32 bytes, wrong", 40, &wrong, NULL), 0);
        make_packet(wrong, ACTION_OFF, "vm1", packet);
        open_packet(f, f->bus, packet, sizeof(packet), f->host, &c);
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED);
        cr_expect_eq(f->n_audit, 1);
        cr_expect(audited(f, "FENCE_DECISION=refuse\n"));
        cr_expect_eq(f->manager->guests.n, 0);
        fixture_end(f);
}

Test(bus, a_packet_is_valid_for_one_session) {
        Fixture *f = fixture();
        uint8_t packet[WIRE_PACKET_SIZE];
        Call c;

        make_packet(f->key, ACTION_OFF, "vm1", packet);
        open_packet(f, f->bus, packet, sizeof(packet), f->host, &c);
        cr_expect_str_empty(c.error);
        open_packet(f, f->bus, packet, sizeof(packet), f->host, &c);
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED);
        cr_expect(audited(f, "replay"));
        fixture_end(f);
}

Test(bus, another_hosts_challenge_is_not_answered) {
        Fixture *f = fixture();
        uint8_t packet[WIRE_PACKET_SIZE], random[32] = { 1 }, theirs[64];
        Call c;

        auth_host_challenge(f->key, random, theirs);
        make_packet(f->key, ACTION_OFF, "vm1", packet);
        open_packet(f, f->bus, packet, sizeof(packet), f->host, &c);
        prove(f, c.id, theirs, &c);
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED);
        cr_expect_eq(f->manager->guests.n, 0);
        fixture_end(f);
}

Test(bus, foreign_sessions_lead_nowhere) {
        Fixture *f = fixture();
        uint8_t packet[WIRE_PACKET_SIZE];
        Call c;

        make_packet(f->key, ACTION_OFF, "vm1", packet);
        open_packet(f, f->bus, packet, sizeof(packet), f->host, &c);
        uint64_t id = c.id;
        prove(f, id + 1, guest_challenge, &c);
        cr_expect_neq(c.error[0], 0);
        sd_bus *other = connect_bus(f);
        make_packet(f->key, ACTION_OFF, "vm1", packet);
        open_packet(f, other, packet, sizeof(packet), f->host, &c);
        cr_assert_str_empty(c.error);
        prove(f, c.id, guest_challenge, &c); /* opened by `other` */
        cr_expect_neq(c.error[0], 0);
        sd_bus_flush_close_unref(other);
        loop_until(f->event, f->manager->guests.n == 1);
        cr_expect_eq(n_acts(f), 0);
        fixture_end(f);
}

Test(bus, a_wrong_answer_to_the_challenge_does_nothing) {
        Fixture *f = fixture();
        uint8_t packet[WIRE_PACKET_SIZE], response[64];
        Call c;

        for (size_t bit = 0; bit < 256; bit += 37) {
                make_packet(f->key, ACTION_OFF, "vm1", packet);
                open_packet(f, f->bus, packet, sizeof(packet), f->host, &c);
                uint64_t id = c.id;
                prove(f, id, guest_challenge, &c);
                cr_assert_eq(auth_respond(f->key, HASH_SHA256, c.second, response), 0);
                response[bit / 8] ^= (uint8_t) (1 << bit % 8);
                commit(f, id, response, f->host, &c);
                loop_until(f->event, c.done);
                cr_expect_str_eq(c.error, BUS_ERROR_REFUSED, "bit %zu", bit);
        }
        cr_expect_eq(n_acts(f), 0);
        fixture_end(f);
}

Test(bus, an_answer_counts_only_on_the_connection_of_the_guest) {
        Fixture *f = fixture();
        uint8_t packet[WIRE_PACKET_SIZE], response[64];
        int guest = f->guest, host = f->host;
        Call c;

        make_packet(f->key, ACTION_OFF, "vm1", packet);
        open_packet(f, f->bus, packet, sizeof(packet), host, &c);
        make_pair(f); /* of another guest, which has the key */
        uint64_t id = c.id;
        prove(f, id, guest_challenge, &c);
        cr_assert_eq(auth_respond(f->key, HASH_SHA256, c.second, response), 0);
        commit(f, id, response, host, &c);
        loop_until(f->event, c.done);
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED);
        cr_expect(audited(f, "no answer to our challenge on the guest's connection"));
        cr_expect_eq(n_acts(f), 0);
        close(guest);
        close(host);
        fixture_end(f);
}

/* A compromised listener claims that there is a request. */
Test(bus, a_request_that_the_guest_has_not_made_is_refused) {
        Fixture *f = fixture();
        uint8_t packet[WIRE_PACKET_SIZE];
        Call c;

        make_packet(f->key, ACTION_OFF, "vm1", packet);
        for (size_t said = 0; said < sizeof(packet); said += sizeof(packet) - 1) {
                open_packet(f, f->bus, packet, said, f->host, &c);
                cr_expect_str_eq(c.error, BUS_ERROR_REFUSED, "%zu bytes", said);
                cr_expect(audited(f, "there is no request on the guest's connection"));
        }
        cr_expect_eq(f->manager->guests.n, 0);
        cr_expect_eq(request(f, ACTION_STATUS, "vm1"), REPLY_SUCCESS, "the listener stays");
        fixture_end(f);
}

Test(bus, invalid_calls_are_refused_before_any_lookup) {
        Fixture *f = fixture();
        uint8_t packet[WIRE_PACKET_SIZE] = {};
        int pair[2];
        Call c;

        cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair), 0);
        open_packet(f, f->bus, packet, WIRE_PACKET_SIZE, pair[0], &c);
        cr_expect_neq(c.error[0], 0, "a socket of another kind");
        close(pair[0]);
        close(pair[1]);
        int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
        open_packet(f, f->bus, packet, WIRE_PACKET_SIZE, null, &c);
        cr_expect_neq(c.error[0], 0, "no socket");
        close(null);
        cr_expect_eq(f->manager->guests.n, 0);
        fixture_end(f);
}

static void touch_go(const Fixture *f) {
        write_file(f->directory, "go", "", 0600);
}

Test(bus, a_guest_that_hangs_up_before_the_start_is_cancelled) {
        Fixture *f = fixture();
        Call c;

        ask(f, ACTION_OFF, "waiting", &c);
        loop_until(f->event, newest_operates(f));
        f->guest = safe_close(f->guest);
        loop_until(f->event, f->n_audit == 1);
        cr_expect(audited(f, "FENCE_RESULT=cancelled\n"));
        cr_expect_eq(f->manager->guests.n, 0);
        touch_go(f);
        f->host = safe_close(f->host);
        make_pair(f);
        cr_expect_eq(request(f, ACTION_OFF, "vm1"), REPLY_SUCCESS);
        cr_expect_eq(n_acts(f), 1, "the cancelled one must not happen later");
        fixture_end(f);
}

Test(bus, a_guest_that_hangs_up_after_the_start_has_its_outcome_audited) {
        Fixture *f = fixture();
        Call c;

        ask(f, ACTION_OFF, "slow", &c);
        loop_until(f->event, newest_has_started(f));
        f->guest = safe_close(f->guest);
        loop_until(f->event, newest(f)->phase == PHASE_DETACHED);
        cr_expect_eq(f->n_audit, 0);
        touch_go(f);
        loop_until(f->event, f->n_audit == 1);
        cr_expect(audited(f, "FENCE_RESULT=off-proven\n"));
        cr_expect_eq(f->manager->guests.n, 0);
        fixture_end(f);
}

Test(bus, a_listener_that_dies_takes_its_waiting_requests_with_it) {
        Fixture *f = fixture();
        Call c;

        ask(f, ACTION_OFF, "waiting", &c);
        loop_until(f->event, newest_operates(f));
        sd_bus_close(f->bus);
        loop_until(f->event, f->manager->guests.n == 0);
        cr_expect(audited(f, "FENCE_RESULT=cancelled\n"));
        touch_go(f);
        fixture_end(f);
}

Test(bus, a_bad_reload_changes_nothing) {
        static const char *const bad[] = { "", "[Group]\n", "[Group]\nMembers=\n",
                "[Group]\nMembers=vm1\nNonsense=1\n" };
        Fixture *f = fixture();
        ConfError e;

        for (size_t i = 0; i < ELEMENTSOF(bad); i++) {
                write_file(f->groups, "web.conf", bad[i], 0600);
                e = (ConfError){};
                cr_expect_eq(load_conf(f, &e), -EBADMSG, "%s", bad[i]);
                cr_expect_not_null(strstr(e.path, "web.conf"));
                cr_expect_eq(request(f, ACTION_STATUS, "vm1"), REPLY_SUCCESS, "%s", bad[i]);
        }
        write_file(f->groups, "web.conf", "[Group]\nMembers=vm2\nSources=key:web\n", 0600);
        cr_assert_eq(load_conf(f, &e), 0);
        cr_expect_eq(request(f, ACTION_STATUS, "vm1"), REPLY_DENIED);
        cr_expect_eq(request(f, ACTION_STATUS, "vm2"), REPLY_SUCCESS);
        fixture_end(f);
}

Test(bus, a_pending_reload_is_reported) {
        static const char advice[] = "run systemctl reload fence-virt-exec";
        Fixture *f = fixture();
        ConfError e = {};

        cr_expect_eq(request(f, ACTION_STATUS, "vm3"), REPLY_DENIED);
        cr_expect_not(audited(f, advice));
        executor_watch(f->manager, f->directory);
        write_file(f->groups, "web.conf", "[Group]\nMembers=vm1 vm3\nSources=key:web\n", 0600);
        loop_until(f->event, f->manager->dispatcher.rules.outdated);
        cr_expect_eq(request(f, ACTION_STATUS, "vm3"), REPLY_DENIED);
        cr_expect(audited(f, advice));
        executor_watch(f->manager, f->directory);
        cr_assert_eq(load_conf(f, &e), 0);
        cr_expect_eq(request(f, ACTION_STATUS, "vm3"), REPLY_SUCCESS);
        cr_expect_eq(request(f, ACTION_STATUS, "vm2"), REPLY_DENIED);
        cr_expect_not(audited(f, advice));
        fixture_end(f);
}

Test(bus, a_report_of_a_listener_is_audited_and_nothing_more) {
        Fixture *f = fixture();
        Call c;

        for (int reason = 0; reason <= _REFUSAL_REASON_MAX; reason++) {
                sd_bus_message *m = new_call(f->bus, "Report");
                bool valid = reason >= REFUSED_SIZE && reason < _REFUSAL_REASON_MAX;
                size_t before = f->n_audit;

                cr_assert_geq(sd_bus_message_append(
                                      m, "yha{sv}", reason, f->host, 1, ORIGIN_TRANSPORT, "s", "tcp"),
                        0);
                send_call(f->bus, m, &c);
                loop_until(f->event, c.done);
                cr_expect_eq(c.error[0] == 0, valid, "%d", reason);
                cr_expect_eq(f->n_audit, before + valid);
        }
        fixture_end(f);
}

/* An agent's request, observed and repeated by another key holder. */
static uint8_t repeat(Fixture *f, const Request *r) {
        uint8_t packet[WIRE_PACKET_SIZE], response[64];
        Request again = *r;
        Call c;

        cr_assert_eq(random_bytes(again.random, sizeof(again.random)), 0);
        cr_assert_eq(wire_encode_packet(&again, WIRE_STREAM, packet), 0);
        cr_assert_eq(auth_sign_packet(f->key, packet), 0);
        open_packet(f, f->bus, packet, sizeof(packet), f->host, &c);
        uint64_t id = c.id;
        prove(f, id, guest_challenge, &c);
        cr_assert_eq(auth_respond(f->key, HASH_SHA256, c.second, response), 0);
        commit(f, id, response, f->host, &c);
        loop_until(f->event, c.done);
        cr_assert_eq(c.size, 1);
        uint8_t reply = c.bytes[0];
        free(c.bytes);
        return reply;
}

Test(bus, a_denial_is_not_reused_for_other_requesters) {
        Fixture *f = fixture();
        Request r = { .action = ACTION_OFF, .hash = HASH_SHA256, .target = "vm1", .seqno = { 1, 2, 3, 4 } };
        ConfError e = {};

        write_file(f->groups, "web.conf", "[Group]\nMembers=vm1\nSources=192.0.2.1\n", 0600);
        cr_assert_eq(load_conf(f, &e), 0);
        cr_expect_eq(repeat(f, &r), REPLY_DENIED);
        write_file(f->groups, "web.conf", "[Group]\nMembers=vm1\nSources=127.0.0.1\n", 0600);
        cr_assert_eq(load_conf(f, &e), 0);
        cr_expect_eq(repeat(f, &r), REPLY_SUCCESS);
        cr_expect_eq(repeat(f, &r), REPLY_SUCCESS);
        cr_expect(audited(f, "FENCE_RESULT=repeated\n"));
        cr_expect_eq(n_acts(f), 1);
        fixture_end(f);
}
