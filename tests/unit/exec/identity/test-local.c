/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* LocalGuestsOnly= from Open to the reply, with a fake kernel. */

#include "bus-fixture.h"
#include "fake-kernel.h"
#include "ipc/callback-protocol.h"

#include <poll.h>

TestSuite(local, .timeout = 60);

static FakeKernel kernel;

#define LOCAL "[Tcp]\nLocalGuestsOnly=yes\n"

/* vm3 is in a group of domains, which needs no key of its own. */
static Fixture *local_fixture(const char *more_conf) {
        Fixture *f = fixture();

        write_file(f->groups, "domains.conf", "[Group]\nMembers=vm3 vm4\n", 0600);
        set_conf(f, more_conf);
        kernel = (FakeKernel){ .port_name = "vnet3" };
        f->manager->guests.identities.kernel = (NeighbourKernel){ fake_kernel_ask, &kernel };
        return f;
}

static void open_tcp(Fixture *f, Action action, const char *target, Call *c) {
        uint8_t packet[WIRE_PACKET_SIZE];

        make_packet(f->key, action, target, packet);
        open_packet(f, f->bus, packet, sizeof(packet), f->host, c);
}

Test(local, a_port_names_its_domain_but_gives_no_rights) {
        Fixture *f = local_fixture(LOCAL);

        cr_expect_eq(request(f, ACTION_STATUS, "vm4"), REPLY_DENIED, "vm3 is in its group");
        cr_expect(audited(f, "FENCE_SOURCE_UUID=00000000-0000-4000-8000-000000000003\n"));
        cr_expect(audited(f, "FENCE_SOURCE_PORT=vnet3\n"));
        cr_expect_eq(request(f, ACTION_STATUS, "vm2"), REPLY_SUCCESS, "the key is in its group");
        cr_expect(audited(f, "FENCE_REASON=group web allows status\n"));
        fixture_end(f);
}

Test(local, a_non_local_requester_is_refused_at_open) {
        static const struct {
                FakeKernel kernel;
                const char *reason;
        } table[] = {
                { { .gateway = 1 }, "behind a gateway" },
                { { .route_error = -ENETUNREACH }, "no route to the guest" },
                { { .neighbour_error = -ENOENT }, "not in the kernel's neighbour table" },
                { { .fdb_error = -ENOENT }, "not seen at any port" },
                { { .port_name = "eth0" }, "FENCE_REASON=it is no domain of ours\n" },
                { { .route_type = RTN_LOCAL }, "an address of this host" },
        };
        Fixture *f = local_fixture(LOCAL);
        Call c;

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                kernel = table[i].kernel;
                open_tcp(f, ACTION_OFF, "vm2", &c);
                cr_expect_str_eq(c.error, BUS_ERROR_REFUSED, "%zu", i);
                cr_expect(audited(f, table[i].reason), "%zu: %s", i, table[i].reason);
                cr_expect(audited(f, "FENCE_DECISION=refuse\n"));
        }
        f->manager->guests.identities.kernel = (NeighbourKernel){};
        open_tcp(f, ACTION_OFF, "vm2", &c);
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED);
        cr_expect(audited(f, "restart fence-virt-exec.socket"));
        cr_expect_eq(f->manager->guests.n, 0);
        cr_expect_eq(n_acts(f), 0);
        fixture_end(f);
}

/* Runs a session up to the reply to Commit. */
static void commit_with(Fixture *f, uint64_t id, Call *c) {
        prove(f, id, guest_challenge, c);
        answer_challenge(f, id, c, c);
        loop_until(f->event, c->done);
}

Test(local, whoever_has_moved_to_another_port_meanwhile_is_refused) {
        static const struct {
                FakeKernel kernel;
                const char *reason;
        } table[] = {
                { { .port_name = "vnet3", .fdb_port = FAKE_PORT + 1 }, "moved to another port" },
                { { .gateway = 1 }, "behind a gateway" },
                { { .neighbour_state = NUD_FAILED }, "not in the kernel's neighbour table" },
        };
        Fixture *f = local_fixture(LOCAL);
        Call c;

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                kernel = (FakeKernel){ .port_name = "vnet3" };
                open_tcp(f, ACTION_OFF, "vm2", &c);
                cr_assert_str_empty(c.error);
                kernel = table[i].kernel;
                commit_with(f, c.id, &c);
                cr_expect_str_eq(c.error, BUS_ERROR_REFUSED, "%zu", i);
                cr_expect(audited(f, table[i].reason), "%zu: %s", i, table[i].reason);
        }
        cr_expect_eq(n_acts(f), 0);
        fixture_end(f);
}

Test(local, over_multicast_it_holds_unless_it_is_switched_off) {
        Fixture *f = local_fixture("[Multicast]\nLocalGuestsOnly=no\n");
        Call c;

        open_multicast(f, ACTION_STATUS, "vm2", FAKE_BRIDGE, &c);
        cr_expect_str_empty(c.error);
        cr_expect_eq(kernel.n_asked, 0);
        fixture_end(f);

        f = local_fixture("");
        open_multicast(f, ACTION_STATUS, "vm2", FAKE_BRIDGE + 1, &c);
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED);
        cr_expect(audited(f, "uses a different interface"));
        open_multicast(f, ACTION_STATUS, "vm2", FAKE_BRIDGE, &c);
        cr_assert_str_empty(c.error);
        commit_with(f, c.id, &c);
        cr_assert_geq(c.size, 1);
        cr_expect_eq(c.bytes[0], REPLY_SUCCESS);
        cr_expect(audited(f, "FENCE_SOURCE_UUID=00000000-0000-4000-8000-000000000003\n"));
        free(c.bytes);
        kernel.n_asked = 0;
        cr_expect_eq(request(f, ACTION_STATUS, "vm2"), REPLY_SUCCESS, "tcp goes as it did");
        cr_expect_eq(kernel.n_asked, 0);
        fixture_end(f);
}

Test(local, a_datagram_that_arrives_on_two_interfaces_is_served_once) {
        Fixture *f = local_fixture("");
        Copy copy = { ACTION_STATUS, "vm2", .seqno = 1, .nonce = 1, .interface = FAKE_BRIDGE + 1 };
        Call c;

        open_copy(f, copy, &c);
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED);
        copy.interface = FAKE_BRIDGE;
        open_copy(f, copy, &c);
        cr_expect_str_empty(c.error);
        open_copy(f, copy, &c);
        cr_expect(audited(f, "replayed packet"));
        fixture_end(f);
}

Test(local, a_mac_address_admits_a_guest_and_gives_it_no_rights) {
        Fixture *f = local_fixture(LOCAL);

        kernel.kind = "openvswitch";
        cr_expect_eq(request(f, ACTION_STATUS, "vm2"), REPLY_SUCCESS, "by its key");
        cr_expect(audited(f, "FENCE_SOURCE_UUID=00000000-0000-4000-8000-000000000003\n"));
        cr_expect(!audited(f, "FENCE_SOURCE_PORT="));
        cr_expect_eq(request(f, ACTION_STATUS, "vm4"), REPLY_DENIED);
        fixture_end(f);
}

static uint16_t next_callback_port(Fixture *f) {
        struct pollfd waiting = { f->callbacks, POLLIN };
        CallbackRequest callback;

        loop_until(f->event, poll(&waiting, 1, 0) == 1);
        _cleanup_close_ int fd = accept(f->callbacks, NULL, NULL);
        cr_assert_eq(ipc_recv(fd, IPC_CALLBACK_REQUEST, &callback, sizeof(callback), 0), 0);
        return callback.port;
}

/* The kernel learns a MAC address when it sends to it. A callback would take the request from the guest's own host. */
Test(local, an_unresolved_neighbour_is_looked_up_before_the_callback) {
        static const struct {
                const char *port, *target;
                uint8_t reply; /* 0xff: refused */
                const char *audited;
        } table[] = {
                { "vnet3", "vm4", REPLY_DENIED, "FENCE_SOURCE_UUID=00000000-0000-4000-8000-000000000003\n" },
                { "tap3", "vm2", REPLY_SUCCESS, "FENCE_SOURCE_PORT=tap3\n" },
                { "eth0", "vm2", 0xff, "FENCE_REASON=it is no domain of ours\n" },
        };
        Fixture *f = local_fixture("");
        Call c;

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                kernel = (FakeKernel){ .neighbour_error = -ENOENT };
                send_copy(f, (Copy){ ACTION_STATUS, table[i].target, .interface = FAKE_BRIDGE }, &c);
                cr_assert_eq(next_callback_port(f), CALLBACK_PORT_NONE);
                kernel = (FakeKernel){ .port_name = table[i].port };
                loop_until(f->event, c.done);
                if (table[i].reply == 0xff)
                        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED);
                else {
                        cr_assert_eq(next_callback_port(f), 1229);
                        commit_with(f, c.id, &c);
                        cr_assert_geq(c.size, 1, "%zu: %s", i, c.error);
                        cr_expect_eq(c.bytes[0], table[i].reply, "%zu: %u", i, c.bytes[0]);
                }
                cr_expect(audited(f, table[i].audited), "%zu", i);
                free(c.bytes);
        }
        kernel = (FakeKernel){ .neighbour_error = -ENOENT };
        open_multicast(f, ACTION_STATUS, "vm2", FAKE_BRIDGE, &c);
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED, "it does not answer");
        cr_expect_eq(f->manager->guests.n, 0);
        fixture_end(f);
}

/* Without libvirt, the requester cannot be identified. Another host's guest must keep waiting for that host. */
Test(local, an_unreachable_hypervisor_is_reported_at_once_to_a_local_guest) {
        static const char *const record[] = { "FENCE_RESULT=failed\n", "FENCE_SOURCE_PORT=vnet3\n",
                ": it is down\n" };
        Fixture *f = local_fixture(LOCAL);
        PortCache *seen = &f->manager->guests.identities.ports.ports;
        Call c;

        write_file(f->directory, "down", "", 0600);
        cr_expect_eq(request(f, ACTION_OFF, "vm2"), REPLY_FAILURE);
        for (size_t i = 0; i < ELEMENTSOF(record); i++)
                cr_expect(audited(f, record[i]), "%s", record[i]);

        port_cache_replace(seen, NULL, 0);
        open_multicast(f, ACTION_OFF, "vm2", FAKE_BRIDGE, &c);
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED, "it may be another host's guest");
        port_cache_learn(seen, "vnet3", "00000000-0000-4000-8000-000000000003");
        open_multicast(f, ACTION_OFF, "vm2", FAKE_BRIDGE, &c);
        cr_assert_str_empty(c.error);
        commit_with(f, c.id, &c);
        cr_assert_geq(c.size, 1);
        cr_expect_eq(c.bytes[0], REPLY_FAILURE);
        free(c.bytes);
        cr_expect_eq(n_acts(f), 0);
        fixture_end(f);
}

Test(local, a_guest_that_hangs_up_while_it_is_looked_for_is_cancelled) {
        Fixture *f = local_fixture(LOCAL "[Libvirt]\nURI=fake:silent\n");
        uint8_t packet[WIRE_PACKET_SIZE];
        Call c;

        make_packet(f->key, ACTION_OFF, "vm2", packet);
        cr_assert_eq(send(f->guest, packet, sizeof(packet), MSG_NOSIGNAL), sizeof(packet));
        send_open(f->bus, "tcp", f->host, &c);
        loop_until(f->event, f->manager->guests.n == 1);
        sd_bus_flush_close_unref(f->bus); /* the listener disconnects */
        f->bus = NULL;
        loop_until(f->event, f->manager->guests.n == 0);
        cr_expect(audited(f, "FENCE_RESULT=cancelled\n"));
        fixture_end(f);
}
