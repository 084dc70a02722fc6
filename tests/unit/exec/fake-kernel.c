/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <string.h>
#include <sys/socket.h>

#include "fake-kernel.h"

static const uint8_t mac[MAC_SIZE] = { 0x52, 0x54, 0, 1, 2, 3 };

static uint32_t or_else(uint32_t given, uint32_t usual) {
        return given == 0 ? usual : given == FAKE_NOTHING ? 0 : given;
}

/* Starts a nested attribute, which extends until close_nest(). */
static struct rtattr *open_nest(struct nlmsghdr *h, uint16_t type) {
        struct rtattr *a = (struct rtattr *) ((uint8_t *) h + h->nlmsg_len);

        rtnetlink_append(h, type, "", 0);
        return a;
}

static void close_nest(const struct nlmsghdr *h, struct rtattr *a) {
        a->rta_len = (uint16_t) ((const uint8_t *) h + h->nlmsg_len - (uint8_t *) a);
}

/* The first bytes of an attribute of the request. */
static uint32_t attribute(const struct nlmsghdr *request, size_t fixed, uint16_t type) {
        uint32_t value = 0;
        uint16_t narrow;
        RtnetlinkBytes all, found;

        cr_assert_eq(rtnetlink_reply(request, request->nlmsg_len, request->nlmsg_type, fixed, &all), 0);
        found = rtnetlink_find(all, type);
        if (found.size == sizeof(narrow)) {
                memcpy(&narrow, found.first, sizeof(narrow));
                return narrow;
        }
        if (found.first)
                memcpy(&value, found.first, found.size < sizeof(value) ? found.size : sizeof(value));
        return value;
}

static void answer_about_route(FakeKernel *k, const struct nlmsghdr *request, struct nlmsghdr *h) {
        struct rtmsg *m = rtnetlink_begin(h, RTM_NEWROUTE, sizeof(*m));
        uint32_t interface = or_else(k->route_interface, FAKE_BRIDGE);

        k->asked_scope = attribute(request, sizeof(*m), RTA_OIF);
        m->rtm_type = (uint8_t) or_else(k->route_type, RTN_UNICAST);
        rtnetlink_append(h, RTA_OIF, &interface, sizeof(interface));
        if (k->gateway != 0)
                rtnetlink_append(h, RTA_GATEWAY, &k->gateway, sizeof(k->gateway));
}

static void answer_about_link(const FakeKernel *k, const struct nlmsghdr *request, struct nlmsghdr *h) {
        const struct ifinfomsg *q = NLMSG_DATA(request);
        bool is_bridge = q->ifi_index == FAKE_BRIDGE;
        const char *name = is_bridge      ? "virbr0"
                           : k->port_name ? k->port_name
                                          : "vnet7",
                   *kind = !is_bridge ? "tun"
                           : k->kind  ? k->kind
                                      : "bridge";
        struct ifinfomsg *m = rtnetlink_begin(h, RTM_NEWLINK, sizeof(*m));

        m->ifi_index = q->ifi_index;
        rtnetlink_append(h, IFLA_IFNAME, name, strlen(name) + 1);
        if (!*kind)
                return;
        struct rtattr *info = open_nest(h, IFLA_LINKINFO | NLA_F_NESTED);
        rtnetlink_append(h, IFLA_INFO_KIND, kind, strlen(kind) + 1);
        struct rtattr *data = open_nest(h, IFLA_INFO_DATA);
        rtnetlink_append(h, IFLA_BR_VLAN_FILTERING, &k->vlan_filtering, sizeof(k->vlan_filtering));
        rtnetlink_append(h, IFLA_BR_VLAN_DEFAULT_PVID, &k->default_vlan, sizeof(k->default_vlan));
        close_nest(h, data);
        close_nest(h, info);
}

static void answer_about_neighbour(const FakeKernel *k, struct nlmsghdr *h) {
        struct ndmsg *m = rtnetlink_begin(h, RTM_NEWNEIGH, sizeof(*m));

        m->ndm_family = AF_INET;
        m->ndm_ifindex = FAKE_BRIDGE;
        m->ndm_state = (uint16_t) or_else(k->neighbour_state, NUD_REACHABLE);
        if (k->mac_missing < MAC_SIZE)
                rtnetlink_append(h, NDA_LLADDR, mac, MAC_SIZE - k->mac_missing);
}

static void answer_about_fdb(FakeKernel *k, const struct nlmsghdr *request, struct nlmsghdr *h) {
        struct ndmsg *m = rtnetlink_begin(h, RTM_NEWNEIGH, sizeof(*m));

        k->asked_vlan = (uint16_t) attribute(request, sizeof(*m), NDA_VLAN);
        cr_expect_eq(attribute(request, sizeof(*m), NDA_MASTER), FAKE_BRIDGE);
        cr_expect_eq(attribute(request, sizeof(*m), NDA_LLADDR), htobe32(0x52540001));
        m->ndm_family = PF_BRIDGE;
        m->ndm_ifindex = (int) or_else(k->fdb_port, FAKE_PORT);
        m->ndm_state = (uint16_t) or_else(k->fdb_state, NUD_REACHABLE);
}

/* Returns the error that the kernel replies with instead, or 0. */
static int answer_one(FakeKernel *k, const struct nlmsghdr *request, struct nlmsghdr *h) {
        const struct ndmsg *neighbour = NLMSG_DATA(request);

        switch (request->nlmsg_type) {
        case RTM_GETROUTE:
                answer_about_route(k, request, h);
                return k->route_error;
        case RTM_GETLINK:
                answer_about_link(k, request, h);
                return k->link_error;
        case RTM_GETNEIGH:
                if (neighbour->ndm_family != PF_BRIDGE) {
                        answer_about_neighbour(k, h);
                        return k->neighbour_error;
                }
                answer_about_fdb(k, request, h);
                return k->fdb_error;
        default:
                cr_assert_fail("unexpected request: %u", request->nlmsg_type);
                return 0;
        }
}

int fake_kernel_ask(const struct nlmsghdr *request, void *answer, size_t *ret_size, void *userdata) {
        FakeKernel *k = userdata;
        struct nlmsghdr *h = answer;

        k->n_asked++;
        int error = answer_one(k, request, h);
        if (error < 0)
                ((struct nlmsgerr *) rtnetlink_begin(h, NLMSG_ERROR, sizeof(struct nlmsgerr)))->error =
                        error;
        *ret_size = h->nlmsg_len - (k->cut < h->nlmsg_len ? k->cut : h->nlmsg_len);
        return 0;
}
