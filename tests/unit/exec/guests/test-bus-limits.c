/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Requests above a limit are refused or throttled. Other requests are not. */

#include "bus-fixture.h"

#include "basic/log.h"
#include "guests/bus-filter.h"
#include "guests/bus-server.h"

typeof(limits_admit) real_admit __asm__("__real_limits_admit");
typeof(limits_admit) admit_at_fixed_time __asm__("__wrap_limits_admit");

/* The token buckets must not refill, however slow the machine is. */
const char *admit_at_fixed_time(Limits *l, const LimitSettings *s, const Requester *requester,
        unsigned class, Action action, uint64_t now_usec, LimitHold *ret_hold) {
        (void) now_usec;
        return real_admit(l, s, requester, class, action, USEC_PER_SEC, ret_hold);
}

static Fixture *limited(const char *limits) {
        Fixture *f = fixture();
        char conf[256];

        (void) snprintf(conf, sizeof(conf), "[Limits]\n%s", limits);
        set_conf(f, conf);
        return f;
}

static bool is_refused(Fixture *f, Action action, const char *target) {
        uint8_t packet[WIRE_PACKET_SIZE];
        Call c;

        make_packet(f->key, action, target, packet);
        open_packet(f, f->bus, packet, sizeof(packet), f->host, &c);
        return strcmp(c.error, BUS_ERROR_REFUSED) == 0;
}

Test(bus_limits, the_query_limit_does_not_block_actions) {
        Fixture *f = limited("QuestionsPerSec=1\nQuestionsBurst=3\nActionsPerSec=1\nActionsBurst=2\n");

        for (int i = 0; i < 3; i++)
                cr_expect_eq(request(f, ACTION_MONITOR, ""), REPLY_SUCCESS);
        cr_expect(is_refused(f, ACTION_MONITOR, ""));
        cr_expect(audited(f, "FENCE_DECISION=refuse\n"));
        cr_expect(audited(f, "QuestionsPerSec="));
        cr_expect_eq(request(f, ACTION_OFF, "vm1"), REPLY_SUCCESS);
        cr_expect_eq(request(f, ACTION_ON, "vm5"), REPLY_SUCCESS);
        cr_expect(is_refused(f, ACTION_OFF, "vm1"));
        cr_expect(audited(f, "ActionsPerSec="));
        cr_expect_eq(n_acts(f), 2);
        cr_expect_eq(f->manager->guests.n, 0);
        fixture_end(f);
}

Test(bus_limits, a_completed_request_frees_an_in_flight_slot) {
        Fixture *f = limited("InFlight=2\n");
        Call waiting[2];

        ask(f, ACTION_OFF, "waiting", &waiting[0]);
        ask(f, ACTION_OFF, "slow", &waiting[1]);
        cr_expect(is_refused(f, ACTION_OFF, "vm1"));
        cr_expect(audited(f, "InFlight="));
        cr_expect_eq(request(f, ACTION_STATUS, "vm1"), REPLY_SUCCESS, "queries have their own limit");
        write_file(f->directory, "go", "", 0600);
        loop_until(f->event, waiting[0].done && waiting[1].done);
        cr_expect_eq(request(f, ACTION_OFF, "vm1"), REPLY_SUCCESS);
        free(waiting[0].bytes);
        free(waiting[1].bytes);
        fixture_end(f);
}

Test(bus_limits, a_fence_storm_is_throttled_and_logged_once) {
        static const char *const limits[] = { "FencesPerMinuteRequester=2\n", "FencesPerMinuteKey=2\n",
                "FencesPerMinuteHost=2\n" };

        for (size_t i = 0; i < ELEMENTSOF(limits); i++) {
                Fixture *f = limited(limits[i]);
                char name[64];

                (void) snprintf(name, sizeof(name), "%.*s=", (int) strcspn(limits[i], "="), limits[i]);
                cr_expect_eq(request(f, ACTION_OFF, "vm1"), REPLY_SUCCESS);
                cr_expect_eq(request(f, ACTION_REBOOT, "vm2"), REPLY_SUCCESS);
                cr_expect_eq(f->n_audit, 2);
                cr_expect_eq(request(f, ACTION_OFF, "vm1"), REPLY_FAILURE);
                cr_expect(audited(f, "FENCE_DECISION=deny\n"));
                cr_expect(audited(f, name), "%s", name);
                cr_expect_eq(f->n_audit, 4, "one record for the denial, one for the storm");
                cr_expect_not_null(strstr(f->audit[2], "throttled"));
                cr_expect_eq(request(f, ACTION_REBOOT, "vm1"), REPLY_FAILURE);
                cr_expect_eq(f->n_audit, 5, "the storm is recorded once");
                cr_expect_eq(request(f, ACTION_ON, "vm5"), REPLY_SUCCESS, "on is never throttled");
                cr_expect_eq(request(f, ACTION_STATUS, "vm1"), REPLY_SUCCESS);
                cr_expect_eq(request(f, ACTION_OFF, "vm3"), REPLY_DENIED, "policy comes first");
                cr_expect_eq(n_acts(f), 3);
                fixture_end(f);
        }
}

Test(bus_limits, what_joins_an_operation_is_not_counted_again) {
        Fixture *f = limited("FencesPerMinuteRequester=1\n");
        uint8_t packets[2][WIRE_PACKET_SIZE], response[64];
        Request r = { .action = ACTION_OFF, .hash = HASH_SHA256, .target = "slow", .seqno = { 1, 2, 3, 4 } };
        Call results[2];

        for (size_t i = 0; i < 2; i++) { /* the same request, with other random bytes */
                Call c;

                cr_assert_eq(random_bytes(r.random, sizeof(r.random)), 0);
                cr_assert_eq(wire_encode_packet(&r, WIRE_STREAM, packets[i]), 0);
                cr_assert_eq(auth_sign_packet(f->key, packets[i]), 0);
                open_packet(f, f->bus, packets[i], WIRE_PACKET_SIZE, f->host, &c);
                cr_assert_str_empty(c.error);
                uint64_t id = c.id;
                prove(f, id, guest_challenge, &c);
                cr_assert_eq(auth_respond(f->key, HASH_SHA256, c.second, response), 0);
                commit(f, id, response, f->host, &results[i]);
                loop_until(f->event, newest_operates(f));
        }
        write_file(f->directory, "go", "", 0600);
        for (size_t i = 0; i < 2; i++) {
                loop_until(f->event, results[i].done);
                cr_assert_geq(results[i].size, 1);
                cr_expect_eq(results[i].bytes[0], REPLY_SUCCESS);
                free(results[i].bytes);
        }
        cr_expect_eq(n_acts(f), 1);
        cr_expect_eq(request(f, ACTION_OFF, "vm1"), REPLY_FAILURE);
        fixture_end(f);
}

Test(bus_limits, a_misbehaving_listener_is_dropped_and_others_stay) {
        static const char *const interfaces[] = { "org.freedesktop.DBus.Introspectable",
                "org.freedesktop.DBus.Peer", NULL };
        Fixture *f = fixture();

        log_set_max_level(LOG_EMERG);
        for (size_t i = 0; i < ELEMENTSOF(interfaces); i++) {
                static const uint8_t large[BUS_MESSAGE_MAX];
                sd_bus *other = connect_bus(f);
                sd_bus_message *m = NULL;

                if (interfaces[i])
                        cr_assert_geq(sd_bus_message_new_method_call(
                                              other, &m, NULL, BUS_PATH, interfaces[i], "Ping"),
                                0);
                else {
                        m = new_call(other, "OpenDatagram");
                        cr_assert_geq(sd_bus_message_append_array(m, 'y', large, sizeof(large)), 0);
                }
                cr_assert_geq(sd_bus_send(other, m, NULL), 0);
                sd_bus_message_unref(m);
                loop_until(f->event, sd_bus_is_open(other) <= 0);
                sd_bus_close_unref(other);
                cr_expect_eq(request(f, ACTION_STATUS, "vm1"), REPLY_SUCCESS, "%zu", i);
        }
        fixture_end(f);
}

Test(bus_limits, sessions_are_limited_per_process) {
        Fixture *f = limited("ActionsPerSec=0\nInFlight=0\n");
        uint8_t packet[WIRE_PACKET_SIZE];
        Call c;

        for (size_t i = 0; i < BUS_SESSIONS_MAX; i++) {
                make_packet(f->key, ACTION_OFF, "vm1", packet);
                open_packet(f, f->bus, packet, sizeof(packet), f->host, &c);
                cr_assert_str_empty(c.error, "%zu", i);
        }
        uint64_t last = c.id;
        sd_bus *other = connect_bus(f); /* of the same process */
        make_packet(f->key, ACTION_OFF, "vm1", packet);
        open_packet(f, other, packet, sizeof(packet), f->host, &c);
        cr_expect_str_eq(c.error, BUS_ERROR_BUSY);

        sd_bus_message *m = new_call(f->bus, "Abort");
        cr_assert_geq(sd_bus_message_append(m, "t", last), 0);
        send_call(f->bus, m, &c);
        loop_until(f->event, c.done);
        make_packet(f->key, ACTION_OFF, "vm1", packet);
        open_packet(f, other, packet, sizeof(packet), f->host, &c);
        cr_expect_str_empty(c.error, "one that ends makes room");
        sd_bus_flush_close_unref(other);
        loop_until(f->event, f->manager->guests.n == BUS_SESSIONS_MAX - 1);
        fixture_end(f);
}
