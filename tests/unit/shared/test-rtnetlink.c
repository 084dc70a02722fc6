/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <string.h>
#include <sys/socket.h>

#include "basic/rtnetlink.h"

static int rtnetlink_socket(int protocol, uint32_t groups) {
        struct sockaddr_nl sa = { .nl_family = AF_NETLINK, .nl_groups = groups };
        int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol);

        cr_assert(fd >= 0);
        cr_assert_eq(bind(fd, (const void *) &sa, sizeof(sa)), 0);
        return fd;
}

static unsigned route_type(int fd, const char *text) {
        int family = strchr(text, ':') ? AF_INET6 : AF_INET;
        RouteReply route = {};
        uint8_t address[16];

        cr_assert_eq(inet_pton(family, text, address), 1);
        cr_expect_eq(rtnetlink_route(fd, family, address, 0, &route), 0, "%s", text);
        return route.type;
}

Test(rtnetlink, knows_its_own_sockets) {
        _cleanup_close_ int ask = rtnetlink_socket(NETLINK_ROUTE, 0),
                            watch = rtnetlink_socket(NETLINK_ROUTE, RTMGRP_LINK),
                            other = rtnetlink_socket(NETLINK_KOBJECT_UEVENT, 0),
                            udp = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

        cr_expect(rtnetlink_is_socket(ask, 0));
        cr_expect(!rtnetlink_is_socket(ask, RTMGRP_LINK));
        cr_expect(rtnetlink_is_socket(watch, RTMGRP_LINK));
        cr_expect(!rtnetlink_is_socket(watch, 0));
        cr_expect(!rtnetlink_is_socket(other, 0));
        cr_expect(!rtnetlink_is_socket(udp, 0));
        cr_expect(!rtnetlink_is_socket(-1, 0));
}

Test(rtnetlink, tells_own_addresses_from_others) {
        _cleanup_close_ int fd = rtnetlink_socket(NETLINK_ROUTE, 0);

        cr_expect_eq(route_type(fd, "127.0.0.1"), RTN_LOCAL);
        cr_expect_eq(route_type(fd, "127.1.2.3"), RTN_LOCAL);
        cr_expect_eq(route_type(fd, "127.255.255.255"), RTN_BROADCAST);
}

Test(rtnetlink, rejects_an_unsupported_address_family) {
        _cleanup_close_ int fd = rtnetlink_socket(NETLINK_ROUTE, 0);
        const uint8_t address[16] = {};
        RouteReply route = { .type = 77 };

        cr_expect_eq(rtnetlink_route(fd, AF_UNSPEC, address, 0, &route), -EAFNOSUPPORT);
        cr_expect_eq(route.type, 77);
}

Test(rtnetlink, discards_a_stale_reply) {
        _cleanup_close_ int fd = rtnetlink_socket(NETLINK_ROUTE, 0);
        RtnetlinkRequest dump;

        (void) rtnetlink_begin(&dump.h, RTM_GETLINK, sizeof(struct ifinfomsg));
        dump.h.nlmsg_flags |= NLM_F_DUMP;
        /* by a process that died before it read the answer */
        cr_assert_eq(send(fd, &dump, dump.h.nlmsg_len, 0), dump.h.nlmsg_len);
        cr_expect_eq(route_type(fd, "127.0.0.1"), RTN_LOCAL);
}

Test(rtnetlink, handles_truncated_messages) {
        const uint32_t first = 4711, second[] = { 1, 2, 3 };
        RtnetlinkRequest q;
        RtnetlinkBytes all;

        (void) rtnetlink_begin(&q.h, RTM_NEWLINK, sizeof(struct ifinfomsg));
        rtnetlink_append(&q.h, IFLA_MASTER, &first, sizeof(first));
        rtnetlink_append(&q.h, IFLA_MAP | NLA_F_NESTED, second, 9); /* padded with 3 bytes */
        for (uint32_t size = 0; size <= q.h.nlmsg_len; size++) {
                RtnetlinkRequest cut = q;
                RtnetlinkBytes chunk = { cut.bytes, size };

                cr_expect_eq(rtnetlink_next(&chunk) != NULL, size == q.h.nlmsg_len, "%u", size);
                cr_expect_eq(chunk.size, size == q.h.nlmsg_len ? 0 : size);
                cut.h.nlmsg_len = size;
                if (rtnetlink_reply(&cut, size, RTM_NEWLINK, sizeof(struct ifinfomsg), &all) < 0) {
                        cr_expect_lt(size, NLMSG_SPACE(sizeof(struct ifinfomsg)));
                        continue;
                }
                cr_expect_eq(rtnetlink_find(all, IFLA_MASTER).size, all.size >= 8 ? 4 : 0, "%u", size);
                cr_expect_eq(rtnetlink_find(all, IFLA_MAP).size, all.size >= 8 + 13 ? 9 : 0, "%u", size);
                cr_expect_null(rtnetlink_find(all, IFLA_MTU).first);
        }
}
