/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <linux/rtnetlink.h>
#include <string.h>

#include "datagram.h"
#include "vectors.h"

static Address address(const char *text) {
        Address a = { .family = strchr(text, ':') ? AF_INET6 : AF_INET };

        cr_assert_eq(inet_pton(a.family, text, a.bytes), 1);
        return a;
}

/* A valid datagram with this packet. */
static Datagram datagram(const uint8_t packet[static WIRE_PACKET_SIZE]) {
        Datagram d = { .size = WIRE_PACKET_SIZE, .ifindex = 3 };
        Request r;

        cr_assert_eq(wire_decode_packet(packet, WIRE_MULTICAST, &r), 0);
        memcpy(d.bytes, packet, sizeof(d.bytes));
        d.source.family = r.family;
        memcpy(d.source.bytes, r.address, sizeof(r.address));
        d.destination = address(r.family == AF_INET ? "225.0.0.12" : "ff05::3:1");
        return d;
}

static Datagram made(const char *source, uint16_t port) {
        Address a = address(source);
        Request r = { .action = ACTION_STATUS,
                .hash = HASH_SHA256,
                .target = "vm",
                .family = a.family,
                .port = port };
        uint8_t packet[WIRE_PACKET_SIZE];

        memcpy(r.address, a.bytes, sizeof(r.address));
        cr_assert_eq(wire_encode_packet(&r, WIRE_MULTICAST, packet), 0);
        return datagram(packet);
}

Test(datagram, of_every_captured_exchange_is_good) {
        unsigned n = 0;

        for (size_t i = 0; i < ELEMENTSOF(vector_packets); i++)
                if (vector_packets[i].multicast) {
                        Datagram d;
                        Request r;

                        if (wire_decode_packet(vector_packets[i].packet, WIRE_MULTICAST, &r) < 0)
                                continue; /* for example a flag that 4.12 ignores */
                        d = datagram(vector_packets[i].packet);
                        cr_expect_eq(datagram_check(&d, &d.destination, true, &(Sender){}), 0, "%s",
                                vector_packets[i].name);
                        n++;
                }
        cr_expect_gt(n, 10);
}

Test(datagram, is_refused_for_its_size_whatever_its_bytes) {
        static const size_t sizes[] = { 0, 1, 74, 175, 177, 65507 };

        for (size_t i = 0; i < ELEMENTSOF(sizes); i++) {
                Datagram d = made("192.0.2.1", 1229);

                d.size = sizes[i];
                cr_expect_eq(datagram_check(&d, &d.destination, true, &(Sender){}), REFUSED_SIZE);
        }
}

Test(datagram, is_refused_when_it_was_not_sent_to_the_group) {
        static const char *const destinations[] = { "192.0.2.9", "225.0.0.13", "ff05::3:1" };
        Address group = address("225.0.0.12");

        for (size_t i = 0; i < ELEMENTSOF(destinations); i++) {
                Datagram d = made("192.0.2.1", 1229);

                d.destination = address(destinations[i]);
                cr_expect_eq(datagram_check(&d, &group, true, &(Sender){}), REFUSED_NOT_TO_GROUP);
        }
}

Test(datagram, is_refused_without_pktinfo) {
        Datagram d = made("192.0.2.1", 1229);
        Address group = d.destination;

        d.destination = (Address){};
        cr_expect_eq(datagram_check(&d, &group, true, &(Sender){}), REFUSED_NOT_TO_GROUP);
}

Test(datagram, is_refused_on_an_interface_that_is_not_served) {
        Datagram d = made("192.0.2.1", 1229);

        cr_expect_eq(datagram_check(&d, &d.destination, false, &(Sender){}), REFUSED_INTERFACE);
}

Test(datagram, is_refused_when_it_is_not_canonical) {
        Datagram d = made("192.0.2.1", 1229);

        d.bytes[67] = 'x';
        cr_expect_eq(datagram_check(&d, &d.destination, true, &(Sender){}), REFUSED_SYNTAX);
}

/* Both checks, for a datagram that names `named` and comes from `source`. */
static RefusalReason check_sender(
        const char *named, const char *source, RouteReply to_source, RouteReply to_named, Sender *ret) {
        Datagram d = made(named, 1229);

        d.source = address(source);
        return datagram_check(&d, &d.destination, true, ret)
                       ?: datagram_check_routes(&d, ret, &to_source, &to_named, true);
}

static const RouteReply own_on_link = { RTN_LOCAL, 3 }, neighbour = { RTN_UNICAST, 3 };

Test(datagram, that_this_host_has_masqueraded_is_from_its_callback_address) {
        const Address guest = address("192.168.122.11");
        Sender sender;

        cr_assert_eq(check_sender("192.168.122.11", "192.168.122.1", own_on_link, neighbour, &sender), 0);
        cr_expect(sender.is_masqueraded && address_equal(&sender.address, &guest));
        cr_assert_eq(check_sender("192.168.122.11", "192.168.122.11", neighbour, neighbour, &sender), 0);
        cr_expect(!sender.is_masqueraded);
}

Test(datagram, from_this_host_names_no_address_beyond_its_link) {
        static const RouteReply to_named[] = { { RTN_UNICAST, 4 }, { RTN_UNICAST, 3, .indirect = true },
                { RTN_LOCAL, 3 }, { RTN_BROADCAST, 3 }, { RTN_MULTICAST, 3 } };

        for (size_t i = 0; i < ELEMENTSOF(to_named); i++)
                cr_expect_eq(
                        check_sender("192.0.2.1", "192.168.122.1", own_on_link, to_named[i], &(Sender){}),
                        REFUSED_CALLBACK_ADDRESS, "row %zu", i);
        cr_expect_eq(
                check_sender("192.0.2.1", "10.0.0.1", (RouteReply){ RTN_LOCAL, 4 }, neighbour, &(Sender){}),
                REFUSED_CALLBACK_ADDRESS, "the host's address on another link");
}

Test(datagram, is_refused_when_the_callback_address_is_not_the_source) {
        static const struct {
                const char *packet, *source;
        } rows[] = {
                { "192.0.2.1", "192.0.2.2" },
                { "127.0.0.1", "192.0.2.1" },
                { "192.0.2.1", "2001:db8::1" },
                { "2001:db8::1", "2001:db8::2" },
                { "2001:db8::1", "192.0.2.1" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++)
                cr_expect_eq(check_sender(rows[i].packet, rows[i].source, neighbour, neighbour, &(Sender){}),
                        REFUSED_CALLBACK_ADDRESS, "row %zu", i);
}

Test(datagram, of_a_link_local_guest_is_good_whatever_its_interface) {
        Datagram d = made("fe80::1", 1229);

        d.source.scope = 3;
        cr_expect_eq(datagram_check(&d, &d.destination, true, &(Sender){}), 0);
}

Test(datagram, is_refused_for_a_privileged_port) {
        static const struct {
                uint16_t port;
                RefusalReason reason;
        } rows[] = { { 1, REFUSED_CALLBACK_PORT }, { 22, REFUSED_CALLBACK_PORT },
                { 1023, REFUSED_CALLBACK_PORT }, { 1024, 0 }, { 1229, 0 }, { 65535, 0 } };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Datagram d = made("192.0.2.1", rows[i].port);

                cr_expect_eq(datagram_check(&d, &d.destination, true, &(Sender){}), rows[i].reason, "%u",
                        rows[i].port);
        }
}

static RefusalReason check_route(unsigned type, bool allow_local) {
        const Datagram d = made("192.0.2.1", 1229);

        return datagram_check_routes(
                &d, &(Sender){ d.source }, &(RouteReply){}, &(RouteReply){ type }, allow_local);
}

Test(datagram, is_answered_to_other_machines_only_unless_told_otherwise) {
        static const unsigned never[] = { RTN_UNSPEC, RTN_BROADCAST, RTN_ANYCAST, RTN_MULTICAST,
                RTN_BLACKHOLE, RTN_UNREACHABLE, RTN_PROHIBIT, RTN_THROW };

        for (int local = 0; local < 2; local++) {
                cr_expect_eq(check_route(RTN_UNICAST, local), 0);
                for (size_t i = 0; i < ELEMENTSOF(never); i++)
                        cr_expect_eq(check_route(never[i], local), REFUSED_CALLBACK_ADDRESS);
        }
        cr_expect_eq(check_route(RTN_LOCAL, false), REFUSED_CALLBACK_ADDRESS);
        cr_expect_eq(check_route(RTN_LOCAL, true), 0);
}
