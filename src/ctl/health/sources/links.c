/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The network interfaces of this host. */

#include "health/sources/links.h"
#include "basic/netlink-dump.h"
#include "basic/text-file.h"
#include "health/sources/sources.h"

#include <arpa/inet.h>

static LinkKind kind_of(const char *name) {
        static const char *const names[] = {
                [LINK_BRIDGE] = "bridge",
                [LINK_TAP] = "tun",
                [LINK_VLAN] = "vlan",
                [LINK_MACVLAN] = "macvlan",
                [LINK_MACVTAP] = "macvtap",
                [LINK_OPEN_VSWITCH] = "openvswitch",
        };

        return streq(name, "ipvlan") ? LINK_MACVLAN
                                     : (LinkKind) find_word(names, ELEMENTSOF(names), name, LINK_OTHER);
}

static bool snoops_without_querier(RtnetlinkBytes bridge) {
        uint8_t snoops = 0, queries = 0;

        (void) rtnetlink_read(bridge, IFLA_BR_MCAST_SNOOPING, &snoops, sizeof(snoops));
        (void) rtnetlink_read(bridge, IFLA_BR_MCAST_QUERIER, &queries, sizeof(queries));
        return snoops && !queries;
}

static void add_link(const void *fixed, RtnetlinkBytes attributes, void *userdata) {
        const struct ifinfomsg *m = fixed;
        const RtnetlinkBytes info = rtnetlink_find(attributes, IFLA_LINKINFO);
        Gathering *g = userdata;
        Link link = {
                .name = gathering_copy(g, netlink_string(attributes, IFLA_IFNAME)),
                .index = (unsigned) m->ifi_index,
                .kind = m->ifi_flags & IFF_LOOPBACK ? LINK_LOOPBACK
                                                    : kind_of(netlink_string(info, IFLA_INFO_KIND)),
                .is_up = m->ifi_flags & IFF_UP,
                .has_carrier = m->ifi_flags & IFF_RUNNING,
        };

        (void) rtnetlink_read(attributes, IFLA_MASTER, &link.master, sizeof(link.master));
        /* The index of a parent in another namespace means nothing here. */
        if (!rtnetlink_find(attributes, IFLA_LINK_NETNSID).first)
                (void) rtnetlink_read(attributes, IFLA_LINK, &link.parent, sizeof(link.parent));
        if (link.kind == LINK_BRIDGE)
                link.snoops_without_querier = snoops_without_querier(rtnetlink_find(info, IFLA_INFO_DATA));
        APPEND(g->facts.network.links, g->facts.network.n_links, link);
}

static void add_address(const void *fixed, RtnetlinkBytes attributes, void *userdata) {
        const struct ifaddrmsg *m = fixed;
        NetworkFacts *network = userdata;

        if (m->ifa_family == AF_INET6 && m->ifa_scope == RT_SCOPE_LINK)
                return;
        for (size_t i = 0; i < network->n_links; i++)
                if (network->links[i].index == m->ifa_index) {
                        network->links[i].has_ipv4 |= m->ifa_family == AF_INET;
                        network->links[i].has_ipv6 |= m->ifa_family == AF_INET6;
                }
}

/* The file has a line for each interface, followed by an indented one for each of its groups. */
bool igmp_has_group(FILE *f, unsigned ifindex, struct in_addr group) {
        unsigned long index = 0;
        char line[256];

        while (fgets(line, sizeof(line), f))
                if (*line != '\t')
                        index = strtoul(line, NULL, 10);
                else if (index == ifindex && strtoul(line, NULL, 16) == group.s_addr)
                        return true;
        return false;
}

/* A service that does not run has a problem of its own. */
static void read_memberships(HostFacts *f) {
        const UnitState *service = facts_unit(f, UNIT_MULTICAST_SERVICE);
        _cleanup_(fclosep) FILE *igmp = fopen("/proc/self/net/igmp", "re");
        struct in_addr group;

        if (!igmp || !unit_is_active(service) || service->error == ENODEV)
                return;
        if (inet_pton(AF_INET, facts_unit(f, UNIT_MULTICAST)->address.host, &group) != 1)
                return;
        for (size_t i = 0; i < f->network.n_links; i++) {
                Link *link = &f->network.links[i];

                if ((link->has_ipv4 || link->has_ipv6) && fseek(igmp, 0, SEEK_SET) == 0)
                        link->has_joined =
                                igmp_has_group(igmp, link->index, group) ? PRESENCE_YES : PRESENCE_NO;
        }
}

/* Only root knows the members' interfaces, without which the rules would guess. */
void gather_links(Gathering *g) {
        NetworkFacts *network = &g->facts.network;

        if (!facts_have_ip_listener(&g->facts) || geteuid() != 0)
                return;
        int r = netlink_dump(NETLINK_ROUTE, RTM_GETLINK, sizeof(struct ifinfomsg), add_link, g);
        gathering_keep(g, network->links);
        if (r >= 0)
                r = netlink_dump(NETLINK_ROUTE, RTM_GETADDR, sizeof(struct ifaddrmsg), add_address, network);
        if (r < 0)
                network->n_links = 0;
        if (facts_have_transport(&g->facts, UNIT_MULTICAST))
                read_memberships(&g->facts);
}
