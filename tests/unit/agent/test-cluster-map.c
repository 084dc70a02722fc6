/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "cluster-map.h"

Test(cluster_map, a_node_has_the_name_of_pacemaker_and_the_address_of_corosync) {
        char text[] = "nodelist.local_node_pos (u32) = 1\n"
                      "nodelist.node.0.name (str) = node1\n"
                      "nodelist.node.0.nodeid (u32) = 7\n"
                      "nodelist.node.0.ring0_addr (str) = node1-private\n"
                      "nodelist.node.1.nodeid (u32) = 2\n"
                      "nodelist.node.1.ring0_addr (str) = node2.example.com\n"
                      "nodelist.node.2.nodeid (u32) = 3\n"
                      "nodelist.node.2.ring0_addr (str) = fd00::3\n"
                      "runtime.members.3.status (str) = left\n"
                      "runtime.members.7.ip (str) = r(0) ip(10.0.0.1) r(1) ip(10.0.1.1) \n"
                      "runtime.members.7.status (str) = joined\n";
        const ClusterMap map = cluster_map_parse(text);

        cr_assert_eq(map.n, 3);
        cr_expect_str_eq(map.nodes[0].name, "node1");
        cr_expect(streq(address_format(&map.nodes[0].address).text, "10.0.0.1"));
        cr_expect(map.nodes[0].has_joined && !map.nodes[0].is_self);
        cr_expect_str_eq(map.nodes[1].name, "node2.example.com");
        cr_expect(map.nodes[1].is_self && map.nodes[1].address.any.sa_family == AF_UNSPEC);
        cr_expect_str_empty(map.nodes[2].name);
        cr_expect(streq(address_format(&map.nodes[2].address).text, "fd00::3"));
        cr_expect_not(map.nodes[2].has_joined);
}

Test(cluster_map, the_members_of_corosync_2_are_read) {
        char text[] = "nodelist.node.0.nodeid (u32) = 1\n"
                      "runtime.totem.pg.mrp.srp.members.1.status (str) = joined\n";

        cr_expect(cluster_map_parse(text).nodes[0].has_joined);
}

Test(cluster_map, nodes_beyond_the_limit_are_left_out) {
        char text[] = "nodelist.local_node_pos (u32) = 32\nnodelist.node.32.name (str) = a\nno line\n";

        cr_expect_eq(cluster_map_parse(text).n, 0);
}

Test(cluster_map, the_names_of_pacemaker_replace_those_of_corosync) {
        char text[] =
                "nodelist.node.0.name (str) = reloaded\nnodelist.node.0.nodeid (u32) = 7\nnodelist.node.1.nodeid (u32) = 2\n"
                "nodelist.node.2.name (str) = new\nnodelist.node.2.nodeid (u32) = 3\n";
        ClusterMap map = cluster_map_parse(text);

        cluster_map_take_cib(&map,
                "<xpath-query>\n<node id=\"3a\" type=\"remote\" uname=\"3a\"/>\n<node id=\"2\" uname=\"node2\"/>\n"
                "<node uname=\"node1\" id=\"7\">\n</node>\n</xpath-query>");
        cr_expect_str_eq(map.nodes[0].name, "node1");
        cr_expect_str_eq(map.nodes[1].name, "node2");
        cr_expect_str_eq(map.nodes[2].name, "new");
        cr_expect_not(map.lacks_fencing);
}

Test(cluster_map, fencing_can_be_disabled_under_either_name) {
        ClusterMap map = {};

        cluster_map_take_cib(&map, "<nvpair id=\"a\" name=\"stonith-enabled\" value=\"No\"/>");
        cr_expect(map.lacks_fencing);
        cluster_map_take_cib(&map,
                "<nvpair name=\"fencing-enabled\" value=\"true\"/><nvpair name=\"other\" value=\"false\"/>");
        cr_expect_not(map.lacks_fencing);
}

static ClusterMap with_statistics(const char *lines) {
        char text[] =
                "nodelist.node.0.nodeid (u32) = 2\nnodelist.node.0.ring0_addr (str) = 10.0.0.2\nruntime.config.totem.token (u32) = 3000\n";
        _cleanup_free_ char *copy = strdup(lines);
        ClusterMap map = cluster_map_parse(text);

        cluster_map_take_statistics(&map, copy, 1000000);
        return map;
}

Test(cluster_map, the_members_count_as_heard_only_while_the_token_circulates) {
        cr_expect_eq(with_statistics(TOKEN_STATISTIC " (u64) = 600\n").age_sec, 6);
        cr_expect_eq(with_statistics(TOKEN_STATISTIC " (u64) = 8589935157\n").age_sec, 6, "after 99 days");
        cr_expect_eq(with_statistics(TOKEN_STATISTIC " (u64) = 1500\n").age_sec, 0);
        cr_expect_eq(with_statistics("").age_sec, 0);
}

Test(cluster_map, nor_just_after_corosync_has_stalled) {
        cr_expect_eq(
                with_statistics(TOKEN_STATISTIC " (u64) = 0\n" STALL_STATISTIC " (u64) = 998000\n").age_sec,
                0);
        cr_expect_eq(
                with_statistics(TOKEN_STATISTIC " (u64) = 0\n" STALL_STATISTIC " (u64) = 990000\n").age_sec,
                5);
}

Test(cluster_map, a_node_has_no_address_on_a_link_that_is_down) {
        const ClusterMap
                up = with_statistics(
                        "stats.knet.node2.link0.connected (u8) = 1\nstats.knet.node2.link1.connected (u8) = 0\n"),
                down = with_statistics("stats.knet.node2.link0.connected (u8) = 0\n");

        cr_expect_eq(up.nodes[0].address.any.sa_family, AF_INET);
        cr_expect_eq(down.nodes[0].address.any.sa_family, AF_UNSPEC);
}
