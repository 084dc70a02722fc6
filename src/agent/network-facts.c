/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "network-facts.h"
#include "basic/child.h"
#include "basic/echo.h"
#include "basic/log.h"
#include "basic/netlink-dump.h"
#include "basic/wait.h"
#include "cluster-links.h"

#include <assert.h>
#include <net/if_arp.h>
#include <netinet/udp.h>
#include <netpacket/packet.h>
#include <poll.h>

/* A gateway counts as silent after ten requests, so that neither a lost packet nor a busy router costs the whole delay. */
#define RESEND_USEC  (200 * USEC_PER_MSEC)
#define SILENCE_USEC (2 * USEC_PER_SEC)
#define GATHER_USEC  (2 * SILENCE_USEC)

enum { DISCARD_PORT = 9, PACKETS_MAX = 64 /* read at a time, so that a flood cannot hold the agent */ };

DEFINE_CLEANUP(struct ifaddrs *, freeifaddrs)

static_assert(sizeof(NetworkFacts) <= CHILD_RESULT_MAX, "the facts come from a child");

/* --- the default routes --- */

/* Leaves out the routes that show nothing: one through this node's own address, and one that has neither a gateway nor a carrier. */
static void add_gateway(
        NetworkFacts *f, int family, unsigned interface, unsigned flags, RtnetlinkBytes attributes) {
        Gateway gateway = { .interface = interface,
                .fault = flags & RTNH_F_LINKDOWN ? GATEWAY_SILENT : GATEWAY_NO_FAULT };
        Address *a = &gateway.address;
        bool has_address = address_from_attribute(attributes, RTA_GATEWAY, family, a);

        if (has_address && family == AF_INET6 && IN6_IS_ADDR_LINKLOCAL(&a->ipv6.sin6_addr))
                a->ipv6.sin6_scope_id = interface;
        if (has_address ? address_find_route(a, &(Route){}) == -ELOOP : gateway.fault == GATEWAY_SILENT)
                return;
        if (f->n_gateways == GATEWAYS_MAX)
                f->gateways[GATEWAYS_MAX - 1] = (Gateway){}; /* the one that has no room might answer */
        else
                f->gateways[f->n_gateways++] = gateway;
}

static void add_next_hops(NetworkFacts *f, int family, RtnetlinkBytes hops) {
        struct rtnexthop hop;

        for (size_t at = 0; at + sizeof(hop) <= hops.size; at += RTNH_ALIGN(hop.rtnh_len)) {
                memcpy(&hop, hops.first + at, sizeof(hop));
                if (hop.rtnh_len < sizeof(hop) || hop.rtnh_len > hops.size - at)
                        return;
                add_gateway(f, family, (unsigned) hop.rtnh_ifindex, hop.rtnh_flags,
                        (RtnetlinkBytes){ hops.first + at + sizeof(hop), hop.rtnh_len - sizeof(hop) });
        }
}

/* Of any table, since policy routing may send the replies to clients through another one. */
static void visit_route(const void *fixed, RtnetlinkBytes attributes, void *userdata) {
        const struct rtmsg *route = fixed;
        const RtnetlinkBytes hops = rtnetlink_find(attributes, RTA_MULTIPATH);
        uint32_t interface = 0;

        if (route->rtm_family != AF_INET && route->rtm_family != AF_INET6)
                return;
        if (route->rtm_dst_len != 0 || route->rtm_type != RTN_UNICAST)
                return;
        (void) rtnetlink_read(attributes, RTA_OIF, &interface, sizeof(interface));
        if (hops.first)
                add_next_hops(userdata, route->rtm_family, hops);
        else
                add_gateway(userdata, route->rtm_family, interface, route->rtm_flags, attributes);
}

/* --- the gateways' answers --- */

static in_addr_t ipv4_of(const struct sockaddr *a) {
        return ((const struct sockaddr_in *) (const void *) a)->sin_addr.s_addr;
}

/* getifaddrs() names an IPv4 address by its label, which begins with the name of the interface, as in eth0:0. */
static bool is_on_interface(const struct ifaddrs *i, const char *interface) {
        size_t n = strcspn(i->ifa_name, ":");

        return strlen(interface) == n && strncmp(i->ifa_name, interface, n) == 0;
}

/* For ARP. An address in the gateway's subnet, or else the first, since a later one may be that of a service. */
static bool find_source(const Gateway *gateway, const struct ifaddrs *all, Route *route) {
        for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
                if (!i->ifa_addr || i->ifa_addr->sa_family != AF_INET ||
                        !is_on_interface(i, route->interface))
                        continue;
                bool is_in_subnet = ((ipv4_of(i->ifa_addr) ^ ipv4_of(&gateway->address.any)) &
                                            ipv4_of(i->ifa_netmask)) == 0;

                if (is_in_subnet || route->source.any.sa_family != AF_INET)
                        route->source.ipv4 =
                                (struct sockaddr_in){ AF_INET, .sin_addr.s_addr = ipv4_of(i->ifa_addr) };
                if (is_in_subnet)
                        break;
        }
        return route->source.any.sa_family == AF_INET;
}

/* Only ARP and neighbor discovery count, since a healthy gateway may ignore a ping. A gateway is a neighbor on the interface of its
 * default route. The kernel's route to it may be another, as with "onlink", policy routing, or two cards in one subnet. */
static bool find_route_to_neighbor(const Gateway *gateway, const struct ifaddrs *all, Route *ret) {
        if (gateway->address.any.sa_family == AF_UNSPEC)
                return false;
        *ret = (Route){ .index = gateway->interface, .is_neighbor = true };
        for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
                const struct sockaddr_ll *card = (const void *) i->ifa_addr;

                if (!card || card->sll_family != AF_PACKET || (unsigned) card->sll_ifindex != ret->index)
                        continue;
                COPY_STRING(ret->interface, i->ifa_name);
                memcpy(&ret->own_mac, card->sll_addr, sizeof(ret->own_mac));
                return card->sll_hatype == ARPHRD_ETHER && !(i->ifa_flags & IFF_NOARP) &&
                       (gateway->address.any.sa_family == AF_INET6 || find_source(gateway, all, ret));
        }
        return false;
}

typedef struct StaticSearch {
        const NetworkFacts *facts;
        bool found;
} StaticSearch;

static void visit_neighbor(const void *fixed, RtnetlinkBytes attributes, void *userdata) {
        const struct ndmsg *neighbor = fixed;
        StaticSearch *search = userdata;
        const NetworkFacts *f = search->facts;
        Address a;

        if (!(neighbor->ndm_state & (NUD_PERMANENT | NUD_NOARP)) ||
                !address_from_attribute(attributes, NDA_DST, neighbor->ndm_family, &a))
                return;
        for (const Gateway *gateway = f->gateways; gateway < f->gateways + f->n_gateways; gateway++)
                if (gateway->fault != GATEWAY_SILENT &&
                        gateway->interface == (unsigned) neighbor->ndm_ifindex &&
                        address_equal(&gateway->address, &a))
                        search->found = true;
}

/* One with a static entry in the neighbor table works without answering. Its address may even be made up, as with unnumbered BGP. */
static bool must_gateways_answer(const NetworkFacts *f) {
        StaticSearch search = { f };
        int r = netlink_dump(NETLINK_ROUTE, RTM_GETNEIGH, sizeof(struct ndmsg), visit_neighbor, &search);

        return r >= 0 && !search.found;
}

/* libvirt gives a tap its guest's MAC address, with 0xfe as the first byte. */
static bool is_from_own_tap(const Echo *echo, const Route *route) {
        struct ether_addr tap = route->own_mac;

        tap.ether_addr_octet[0] = 0xfe;
        return echo->has_mac && memcmp(&echo->mac, &tap, sizeof(tap)) == 0;
}

/* A host answers ARP for its addresses on any interface, even on a tap that has left the bridge. A bridge may also have taken that tap's
 * MAC address, so a ping decides then: the host sends its reply to the bridge. */
static bool proves_gateway(
        const EchoSockets *sockets, const Echo *echo, const Gateway *gateway, Route route) {
        if (!address_equal(&echo->from, &gateway->address))
                return false;
        if (!is_from_own_tap(echo, &route))
                return true;
        route.is_neighbor = false;
        return echo_send(sockets, &gateway->address, &route) < 0;
}

static bool receives_answer(const NetworkFacts *f, const Route *routes, const EchoSockets *sockets) {
        Echo echo;
        int r;

        for (EchoKind kind = 0; kind < _ECHO_MAX; kind++)
                for (unsigned n = 0; n < PACKETS_MAX && (r = echo_receive(sockets, kind, &echo)) >= 0; n++)
                        for (size_t i = 0; r > 0 && i < f->n_gateways; i++)
                                if (routes[i].is_neighbor &&
                                        proves_gateway(sockets, &echo, &f->gateways[i], routes[i]))
                                        return true;
        return false;
}

static bool awaits_answer(
        const NetworkFacts *f, const Route *routes, const EchoSockets *sockets, uint64_t deadline_usec) {
        struct pollfd events[_ECHO_MAX];

        for (EchoKind kind = 0; kind < _ECHO_MAX; kind++)
                events[kind] = (struct pollfd){ sockets->fds[kind], POLLIN };
        do {
                (void) poll_until(events, ELEMENTSOF(events), deadline_usec);
                if (receives_answer(f, routes, sockets))
                        return true;
        } while (now_monotonic() < deadline_usec);
        return false;
}

/* The kernel's neighbor table would not do: it keeps an answer for longer than a cluster needs to notice a split. Drops the
 * capabilities of the process, and leaves sockets open. */
static bool are_gateways_silent(const NetworkFacts *f, const struct ifaddrs *interfaces) {
        uint64_t end_usec = now_monotonic() + SILENCE_USEC;
        Route routes[GATEWAYS_MAX] = {};
        EchoSockets sockets;

        for (size_t i = 0; i < f->n_gateways; i++)
                if (f->gateways[i].fault != GATEWAY_SILENT &&
                        !find_route_to_neighbor(&f->gateways[i], interfaces, &routes[i]))
                        return false;
        if (!must_gateways_answer(f) || echo_open(&sockets) < 0)
                return false;
        do {
                for (size_t i = 0; i < f->n_gateways; i++)
                        if (routes[i].is_neighbor &&
                                echo_send(&sockets, &f->gateways[i].address, &routes[i]) < 0)
                                return false;
                if (awaits_answer(f, routes, &sockets, now_monotonic() + RESEND_USEC))
                        return false;
        } while (now_monotonic() < end_usec);
        return true;
}

/* --- this node's firewall --- */

/* netfilter fails the call for a packet that it drops. The datagram is empty, and corosync ignores it. Like corosync's, it has the same
 * port at both ends, since a rule may name either. That port is taken, so the socket is raw. from: may be another machine's; AF_UNSPEC lets the kernel choose. */
static bool firewall_refuses(Address from, Address to) {
        _cleanup_close_ int fd =
                socket(to.any.sa_family, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_UDP);
        const uint16_t port = htons(address_port(&to));
        const struct udphdr header = { .source = port, .dest = port, .len = htons(sizeof(header)) };
        const int checksum_at = offsetof(struct udphdr, check);

        if (fd < 0 || (to.any.sa_family == AF_INET6 && setsockopt(fd, SOL_IPV6, IPV6_CHECKSUM, &checksum_at,
                                                               sizeof(checksum_at)) < 0))
                return false;
        (void) setsockopt(fd, to.any.sa_family == AF_INET ? SOL_IP : SOL_IPV6,
                to.any.sa_family == AF_INET ? IP_TRANSPARENT : IPV6_TRANSPARENT, &(int){ 1 }, sizeof(int));
        if (from.any.sa_family != AF_UNSPEC && bind(fd, &from.any, sizeof(from)) < 0)
                return false;
        address_set_port(&to, 0);
        return sendto(fd, &header, sizeof(header), 0, &to.any, sizeof(to)) < 0 && errno == EPERM;
}

/* A hardened firewall refuses new connections, but lets the node answer its clients. So the node sends itself a datagram in the gateway's
 * name, to which the next one is a reply for the connection tracking. */
static bool firewall_refuses_reply(Address gateway) {
        _cleanup_close_ int fd = socket(gateway.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        Address own;

        address_set_port(&gateway, DISCARD_PORT);
        if (fd < 0 || !firewall_refuses((Address){}, gateway))
                return false;
        if (connect(fd, &gateway.any, sizeof(gateway)) < 0 ||
                getsockname(fd, &own.any, &(socklen_t){ sizeof(own) }) < 0)
                return false;
        address_set_port(&own, DISCARD_PORT);
        (void) firewall_refuses(gateway, own);
        return firewall_refuses(own, gateway);
}

static bool are_peers_blocked(const ClusterLink *link) {
        Address peers[PEERS_MAX];
        size_t n = cluster_link_peers(link, peers);

        for (size_t i = 0; i < n; i++)
                if (!firewall_refuses(link->address, peers[i]))
                        return false;
        return n > 0;
}

static void try_firewall(NetworkFacts *f) {
        bool blocks_any = false;

        for (Gateway *gateway = f->gateways; gateway < f->gateways + f->n_gateways; gateway++) {
                if (gateway->address.any.sa_family == AF_UNSPEC || gateway->fault == GATEWAY_SILENT ||
                        !firewall_refuses_reply(gateway->address))
                        continue;
                gateway->fault = GATEWAY_BLOCKED;
                blocks_any = true;
        }
        for (ClusterLink *link = f->links; blocks_any && link < f->links + f->n_links; link++)
                if (link->fault == LINK_NO_FAULT && are_peers_blocked(link))
                        link->fault = LINK_PEERS_BLOCKED;
}

static void gather(const void *userdata, size_t index, void *result) {
        _cleanup_(freeifaddrsp) struct ifaddrs *interfaces = NULL;
        NetworkFacts f = {};

        if (getifaddrs(&interfaces) < 0)
                return;
        cluster_links_read(&f, interfaces);
        if (f.n_links > 0 && isolation_judge(&f) == ISOLATION_NONE &&
                netlink_dump(NETLINK_ROUTE, RTM_GETROUTE, sizeof(struct rtmsg), visit_route, &f) < 0)
                f.n_gateways = 0;
        if (f.n_gateways > 0)
                try_firewall(&f);
        if (f.n_gateways > 0 && isolation_judge(&f) == ISOLATION_NONE && are_gateways_silent(&f, interfaces))
                for (size_t i = 0; i < f.n_gateways; i++)
                        f.gateways[i].fault = GATEWAY_SILENT;
        memcpy(result, &f, sizeof(f));
}

/* In a child, so that no fault of this check can cost the fence. */
NetworkFacts network_facts_gather(void) {
        const ChildCall call = { gather, .result_size = sizeof(NetworkFacts),
                .deadline_usec = now_monotonic() + GATHER_USEC };
        NetworkFacts facts = {};
        int r = child_call(&call, &facts);

        if (r < 0)
                log_full_errno(LOG_DEBUG, r, "Cannot examine this node's network, ignoring: %m");
        return facts;
}
