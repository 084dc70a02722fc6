/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* On channels, the socket identifies the requester. */

#include "bus-fixture.h"
#include "fake-manager.h"

/* Both ends of a connection to a unix socket of this name. */
static void make_channel(const Fixture *f, const char *name, int *ret_guest, int *ret_host) {
        Address a = { .un.sun_family = AF_UNIX };
        int l = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

        (void) snprintf(a.un.sun_path, sizeof(a.un.sun_path), "%s/%s", f->directory, name);
        cr_assert_eq(bind(l, &a.sa, sizeof(a.un)), 0);
        cr_assert_eq(listen(l, 1), 0);
        *ret_guest = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        cr_assert_eq(connect(*ret_guest, &a.sa, sizeof(a.un)), 0);
        *ret_host = accept4(l, NULL, NULL, SOCK_CLOEXEC);
        cr_assert_geq(*ret_host, 0);
        close(l);
}

/* The guest sends the request, and the listener calls Open. */
static void open_frame(Fixture *f, Action action, const char *target, int guest, int host, Call *c) {
        Request r = { .action = action };
        uint8_t frame[WIRE_SERIAL_SIZE];

        (void) snprintf(r.target, sizeof(r.target), "%s", target);
        cr_assert_eq(random_bytes(r.seqno, sizeof(r.seqno)), 0);
        cr_assert_eq(wire_encode_serial(&r, frame), 0);
        cr_assert_eq(send(guest, frame, sizeof(frame), MSG_NOSIGNAL), sizeof(frame));
        send_open(f->bus, "serial", host, c);
        loop_until(f->event, c->done);
}

static void commit_nothing(Fixture *f, uint64_t id, int fd, Call *c) {
        sd_bus_message *m = new_call(f->bus, "Commit");

        cr_assert_geq(sd_bus_message_append(m, "th", id, fd), 0);
        send_call(f->bus, m, c);
}

Test(channel, a_domain_that_is_known_by_its_socket_needs_no_key) {
        static const struct {
                Action action;
                const char *target;
                uint8_t reply;
        } table[] = {
                { ACTION_STATUS, "vm2", REPLY_SUCCESS },
                { ACTION_OFF, "vm2", REPLY_SUCCESS },
                { ACTION_OFF, "vm1", REPLY_SUCCESS }, /* itself */
                { ACTION_OFF, "vm3", REPLY_DENIED },
                { ACTION_MONITOR, "", REPLY_SUCCESS },
        };
        Fixture *f = fixture();
        int guest, host;
        Call c;

        make_channel(f, "vm1.sock", &guest, &host);
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                static const uint8_t magic[] = { 'a', 'b', 'b', 'a' };

                open_frame(f, table[i].action, table[i].target, guest, host, &c);
                cr_assert_str_empty(c.error);
                commit_nothing(f, c.id, host, &c);
                loop_until(f->event, c.done);
                cr_assert_str_empty(c.error);
                cr_assert_eq(c.size, WIRE_SERIAL_REPLY_SIZE);
                cr_expect_arr_eq(c.bytes, magic, 4);
                cr_expect_eq(c.bytes[4], table[i].reply, "%zu: %u", i, c.bytes[4]);
                cr_expect(audited(f, "FENCE_SOURCE_UUID=00000000-0000-4000-8000-000000000001\n"));
                cr_expect_not(
                        audited(f, "FENCE_PROTOCOL="), "where there is no key there is neither v1 nor FX2");
                free(c.bytes);
        }
        cr_expect_eq(n_acts(f), 2);
        close(guest);
        close(host);
        fixture_end(f);
}

/* The oVirt engine has different domains than this host, which shows which of the two was queried. */
Test(channel, the_requester_is_identified_locally_with_the_ovirt_backend) {
        static const struct {
                Action action;
                const char *target, *record;
                uint8_t reply;
        } table[] = {
                { ACTION_STATUS, "elsewhere", "FENCE_RESULT=status-on\n", REPLY_SUCCESS },
                { ACTION_OFF, "elsewhere", "FENCE_RESULT=off-proven\n", REPLY_SUCCESS },
                { ACTION_OFF, "vm2", "FENCE_RESULT=not-found\n", REPLY_FAILURE },
        };
        Fixture *f = fixture();
        int guest, host;
        char uri[64];
        Call c;

        (void) snprintf(uri, sizeof(uri), "fake:other:%s", f->directory);
        sd_event_source *manager = fake_manager_new(f->event, f->ovirt, uri);
        write_file(f->groups, "far.conf", "[Group]\nMembers=vm1 elsewhere\n", 0600);
        set_conf(f, "[Executor]\nBackend=ovirt\n");
        make_channel(f, "vm1.sock", &guest, &host);
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                open_frame(f, table[i].action, table[i].target, guest, host, &c);
                cr_assert_str_empty(c.error);
                commit_nothing(f, c.id, host, &c);
                loop_until(f->event, c.done);
                cr_assert_eq(c.size, WIRE_SERIAL_REPLY_SIZE);
                cr_expect_eq(c.bytes[4], table[i].reply, "%zu: %u", i, c.bytes[4]);
                cr_expect(audited(f, table[i].record), "%zu", i);
                cr_expect(audited(f, "FENCE_BACKEND=ovirt\n"));
                cr_expect(audited(f, "FENCE_SOURCE_UUID=00000000-0000-4000-8000-000000000001\n"));
                free(c.bytes);
        }
        cr_expect_eq(n_acts(f), 1);
        sd_event_source_disable_unref(manager);
        close(guest);
        close(host);
        fixture_end(f);
}

/* A listener cannot act for a domain just by holding its channel. */
Test(channel, an_idle_channel_yields_no_request) {
        Fixture *f = fixture();
        uint8_t frame[WIRE_SERIAL_SIZE] = {};
        int guest, host;
        Call c;

        make_channel(f, "vm1.sock", &guest, &host);
        for (size_t said = 0; said < sizeof(frame); said += sizeof(frame) - 1) {
                cr_assert_eq(send(guest, frame, said, MSG_NOSIGNAL), (ssize_t) said);
                send_open(f->bus, "serial", host, &c);
                loop_until(f->event, c.done);
                cr_expect_str_eq(c.error, BUS_ERROR_REFUSED, "%zu bytes", said);
                cr_expect(audited(f, "there is no request on the guest's connection"));
        }
        cr_expect_eq(f->manager->guests.n, 0);
        open_frame(f, ACTION_STATUS, "vm2", guest, host, &c);
        cr_expect_str_empty(c.error, "and may ask all the same");
        close(guest);
        close(host);
        fixture_end(f);
}

Test(channel, an_unreachable_hypervisor_is_reported_at_once) {
        Fixture *f = fixture();
        int guest, host;
        Call c;

        make_channel(f, "vm1.sock", &guest, &host);
        write_file(f->directory, "down", "", 0600);
        open_frame(f, ACTION_OFF, "vm2", guest, host, &c);
        cr_assert_str_empty(c.error);
        commit_nothing(f, c.id, host, &c);
        loop_until(f->event, c.done);
        cr_assert_eq(c.size, WIRE_SERIAL_REPLY_SIZE);
        cr_expect_eq(c.bytes[4], REPLY_FAILURE);
        cr_expect(audited(f, "FENCE_RESULT=failed\n"));
        cr_expect(audited(f, ": it is down\n"));
        cr_expect_eq(n_acts(f), 0);
        free(c.bytes);
        close(guest);
        close(host);
        fixture_end(f);
}

Test(channel, a_process_that_is_no_domain_gets_nothing) {
        Fixture *f = fixture();
        int guest, host;
        Call c;

        make_channel(f, "stranger.sock", &guest, &host);
        open_frame(f, ACTION_OFF, "vm1", guest, host, &c);
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED);
        cr_expect(audited(f, "FENCE_REASON=it is no domain of ours\n"));
        cr_expect_eq(f->manager->guests.n, 0);
        close(guest);
        close(host);
        fixture_end(f);
}

Test(channel, a_session_is_good_for_the_connection_that_opened_it) {
        Fixture *f = fixture();
        int guest, host, other_guest, other_host;
        Call c;

        make_channel(f, "vm1.sock", &guest, &host);
        make_channel(f, "vm2.sock", &other_guest, &other_host);
        open_frame(f, ACTION_OFF, "vm2", guest, host, &c);
        cr_assert_str_empty(c.error);
        commit_nothing(f, c.id, other_host, &c);
        loop_until(f->event, c.done);
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED, "another connection");
        cr_expect_eq(n_acts(f), 0);
        close(guest);
        close(host);
        close(other_guest);
        close(other_host);
        fixture_end(f);
}

Test(channel, a_tcp_connection_is_no_channel_and_a_channel_no_tcp_connection) {
        Fixture *f = fixture();
        uint8_t packet[WIRE_PACKET_SIZE];
        int guest, host;
        Call c;

        open_frame(f, ACTION_OFF, "vm2", f->guest, f->host, &c);
        cr_expect_neq(c.error[0], 0);
        make_channel(f, "vm1.sock", &guest, &host);
        make_packet(f->key, ACTION_OFF, "vm1", packet);
        open_packet(f, f->bus, packet, sizeof(packet), host, &c);
        cr_expect_neq(c.error[0], 0);
        cr_expect_eq(f->manager->guests.n, 0);
        close(guest);
        close(host);
        fixture_end(f);
}

Test(channel, a_domain_is_a_requester_by_its_label) {
        static const struct {
                const char *socket;
                uint8_t reply;
        } table[] = { { "vm4.sock", REPLY_SUCCESS }, { "vm3.sock", REPLY_DENIED } };
        Fixture *f = fixture();
        ConfError e = {};
        Call c;

        write_file(f->groups, "web.conf", "[Group]\nMembers=metadata:red vm1\n", 0600);
        cr_assert_eq(load_conf(f, &e), 0, "%s", e.message);
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                int guest, host;

                make_channel(f, table[i].socket, &guest, &host);
                open_frame(f, ACTION_OFF, "vm1", guest, host, &c);
                cr_assert_str_empty(c.error);
                commit_nothing(f, c.id, host, &c);
                loop_until(f->event, c.done);
                cr_assert_eq(c.size, WIRE_SERIAL_REPLY_SIZE);
                cr_expect_eq(c.bytes[4], table[i].reply, "%s", table[i].socket);
                free(c.bytes);
                close(guest);
                close(host);
        }
        cr_expect_eq(n_acts(f), 1);
        fixture_end(f);
}
