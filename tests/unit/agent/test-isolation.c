/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The rule by which a node waits, and the parsers behind its facts. tests/lab/isolation has real networks. */

#include "cluster-links.h"

#include <criterion/criterion.h>
#include <stdio.h>

/* A letter for each. Links: works, address gone, no carrier, on localhost, peers blocked. Gateways: answers or unknown, silent, blocked.
 * Gateways with a capital letter, or "6" for one that answers, have IPv6. */
static NetworkFacts facts_of(const char *links, const char *gateways) {
        static const char link_letters[] = ".gclb", gateway_letters[] = ".sb6SB";
        NetworkFacts f = { .n_links = strlen(links), .n_gateways = strlen(gateways) };

        for (size_t i = 0; i < f.n_links; i++) {
                f.links[i] = (ClusterLink){ .interface = "eth0",
                        .fault = (LinkFault) (strchr(link_letters, links[i]) - link_letters) };
                cr_assert(address_parse("192.0.2.11", &f.links[i].address));
        }
        for (size_t i = 0; i < f.n_gateways; i++) {
                ptrdiff_t n = strchr(gateway_letters, gateways[i]) - gateway_letters;

                f.gateways[i].fault = (GatewayFault) (n % 3);
                cr_assert(address_parse(n < 3 ? "192.0.2.1" : "2001:db8::1", &f.gateways[i].address));
        }
        return f;
}

Test(isolation, a_healthy_node_does_not_wait) {
        static const char *const rows[][3] = {
                { "", "", "nothing can be read" },
                { "", "s", "corosync does not run" },
                { ".", "", "no gateway" },
                { ".", ".", "all is well" },
                { "c.", ".", "one link of two is down" },
                { ".g", "", "the other one is" },
                { ".", "s.", "one gateway of two answers" },
                { ".", "b", "a hardened firewall" },
                { "b.", "b", "it blocks one link of two" },
                { "b", ".", "only corosync is blocked" },
                { "b", "", "the same, without a gateway to compare" },
                { "b", "b.", "the firewall lets one gateway through" },
                { "b", ".B", "only corosync is blocked, and IPv6 is unwanted" },
                { "b", "B", "the same, without a gateway for IPv4" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                const NetworkFacts f = facts_of(rows[i][0], rows[i][1]);

                cr_expect_eq(isolation_judge(&f), ISOLATION_NONE, "%s", rows[i][2]);
        }
}

Test(isolation, an_isolated_node_waits_and_says_why) {
        static const char *const rows[][3] = {
                { "c", "", "eth0, with corosync's address 192.0.2.11, has no carrier" },
                { "c", ".", "eth0, with corosync's address 192.0.2.11, has no carrier" },
                { "gc", ".",
                        "no interface has corosync's address 192.0.2.11, and corosync's other links are down too" },
                { ".", "s", "the default gateway 192.0.2.1 does not answer" },
                { "c.", "ss", "the default gateway 192.0.2.1 does not answer" },
                { "b", "b", "its firewall refuses to send to the other nodes and to the default gateway" },
                { "b", "b6", "its firewall refuses to send to the other nodes and to the default gateway" },
                { "b", "bs", "its firewall refuses to send to the other nodes and to the default gateway" },
                { "cb", "b", "its firewall refuses to send to the other nodes and to the default gateway" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                const NetworkFacts f = facts_of(rows[i][0], rows[i][1]);
                Isolation isolation = isolation_judge(&f);
                char text[ISOLATION_TEXT_SIZE];

                cr_assert_neq(isolation, ISOLATION_NONE, "row %zu", i);
                isolation_describe(&f, isolation, text);
                cr_expect_str_eq(text, rows[i][2]);
        }
}

Test(isolation, evidence_that_is_merely_gone_is_no_repair) {
        const NetworkFacts nothing = facts_of("", ""), no_route = facts_of(".", ""),
                           answer = facts_of(".", ".");

        cr_expect_eq(isolation_since(&nothing, SUSPICION_STRONG), ISOLATION_LINKS_DOWN);
        cr_expect_eq(isolation_since(&no_route, SUSPICION_WEAK), ISOLATION_GATEWAY_SILENT);
        cr_expect_eq(isolation_since(&no_route, SUSPICION_STRONG), ISOLATION_NONE, "the carrier is back");
        cr_expect_eq(isolation_since(&answer, SUSPICION_WEAK), ISOLATION_NONE);
        cr_expect_eq(isolation_since(&nothing, SUSPICION_NONE), ISOLATION_NONE);
}

/* As the kernel does it, so that the test holds for either byte order. */
static void print_socket(const char *text, char ret[static 256]) {
        char hex[33] = "";
        Address a;

        cr_assert(address_parse(text, &a));
        bool is_ipv4 = a.any.sa_family == AF_INET;
        for (size_t i = 0; i < (is_ipv4 ? 1 : 4); i++)
                (void) snprintf(hex + 8 * i, 9, "%08X",
                        is_ipv4 ? a.ipv4.sin_addr.s_addr : a.ipv6.sin6_addr.s6_addr32[i]);
        (void) snprintf(ret, 256,
                " 1234: %s:151D %s:0000 07 00000000:00000000 00:00000000 00000000     0        0 4711 2 0000000000000000 0\n",
                hex, hex);
}

Test(isolation, reads_the_sockets_of_both_families) {
        static const char *const addresses[] = { "192.0.2.11", "2001:db8:1:2:3:4:5:6" };
        unsigned long inode;
        char line[256];
        Address a;

        for (size_t i = 0; i < ELEMENTSOF(addresses); i++) {
                print_socket(addresses[i], line);
                cr_assert(udp_socket_parse(line, &a, &inode));
                const AddressText parsed = address_format(&a);
                cr_expect_str_eq(parsed.text, addresses[i]);
                cr_expect_eq(address_port(&a), 5405);
                cr_expect_eq(inode, 4711);
        }
        cr_expect_not(udp_socket_parse("  sl  local_address rem_address   st tx_queue", &a, &inode));
        cr_expect_not(udp_socket_parse(" 1: 0B02:151D 0:0 07 0:0 0:0 0 0 0 4711", &a, &inode));
        cr_expect_not(udp_socket_parse(" 1: 0B0200C0:151D 0:0 07", &a, &inode));
}

Test(isolation, finds_a_name_in_the_hosts_file) {
        static const char hosts[] = "# 192.0.2.9 node1\n"
                                    "\n"
                                    "2001:db8::1 node1\n"
                                    "192.0.2.10 node10 # node1\n"
                                    " 192.0.2.11\tnode1.example.com  NODE1\r\n"
                                    "192.0.2.12 node1\n"
                                    "nonsense node2";
        Address a, expected;

        cr_assert(hosts_find(hosts, "node1", AF_INET, &a) && address_parse("192.0.2.11", &expected));
        cr_expect(address_equal(&a, &expected));
        cr_assert(hosts_find(hosts, "node1", AF_INET6, &a) && address_parse("2001:db8::1", &expected));
        cr_expect(address_equal(&a, &expected));
        cr_expect_not(hosts_find(hosts, "node10", AF_INET6, &a));
        cr_expect_not(hosts_find(hosts, "node2", AF_INET, &a));
        cr_expect_not(hosts_find(hosts, "", AF_INET, &a));
}
