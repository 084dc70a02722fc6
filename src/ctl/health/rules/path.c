/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/rules/path.h"
#include "health/firewall/iptables.h"
#include "util/output.h"

#include <assert.h>

/* As for a macvlan device on a VLAN on a bridge. */
enum { STACKED_LINKS_MAX = 4 };

GuestPacket listener_packet(const HostFacts *f, UnitId listener) {
        assert(listener == UNIT_TCP || listener == UNIT_MULTICAST);
        return (GuestPacket){ .is_multicast = listener == UNIT_MULTICAST,
                .protocol = listener == UNIT_TCP ? "tcp" : "udp",
                .port = facts_unit(f, listener)->address.port };
}

static bool has_address(const Link *link) {
        return link->has_ipv4 || link->has_ipv6;
}

/* Only guests are attached to it. */
static bool is_isolated_bridge(const NetworkFacts *network, const Link *link) {
        if (link->kind != LINK_BRIDGE)
                return false;
        for (size_t i = 0; i < network->n_links; i++)
                if (network->links[i].master == link->index && network->links[i].kind != LINK_TAP)
                        return false;
        return true;
}

bool link_is_connected(const NetworkFacts *network, const Link *link) {
        if (link->kind == LINK_LOOPBACK || !link->has_carrier || !has_address(link))
                return false;
        return !is_isolated_bridge(network, link);
}

bool path_is_better(const Path *a, const Path *b) {
        if (a->obstacle == OBSTACLE_NONE || b->obstacle == OBSTACLE_NONE)
                return b->obstacle != OBSTACLE_NONE;
        return !a->is_certain && b->is_certain;
}

/* The firewall */

static void note_passage(Path *path, Obstacle obstacle, Passage passage) {
        if (passage == PASSAGE_OPEN || path->is_certain)
                return;
        if (path->obstacle == OBSTACLE_NONE || passage == PASSAGE_BLOCKED)
                path->obstacle = obstacle;
        path->is_certain = passage == PASSAGE_BLOCKED;
}

static Path send_packet(const HostFacts *f, const Link *link, UnitId listener, bool is_ipv6) {
        const FirewallFacts *firewall = &f->network.firewall;
        const char *iptables = is_ipv6 ? firewall->ip6tables : firewall->iptables;
        Path path = { .listener = listener, .link = link, .packet = listener_packet(f, listener) };

        path.packet.interface = link->name;
        path.packet.is_ipv6 = is_ipv6;
        if (path.packet.port == 0)
                return path;
        path.firewalld = firewalld_judge(firewall->firewalld, &path.packet);
        note_passage(&path, OBSTACLE_FIREWALLD, path.firewalld.passage);
        path.nftables = nftables_judge(firewall->nftables, &path.packet, iptables);
        note_passage(&path, OBSTACLE_NFTABLES, path.nftables.passage);
        if (iptables)
                note_passage(&path, OBSTACLE_IPTABLES, iptables_judge(iptables, &path.packet));
        return path;
}

/* An agent uses IPv4 unless it is told otherwise. */
static Path pass_firewall(const HostFacts *f, const Link *link, UnitId listener) {
        Path path = send_packet(f, link, listener, !link->has_ipv4);

        if (path.is_certain && link->has_ipv4 && link->has_ipv6)
                path.is_certain = send_packet(f, link, listener, true).is_certain;
        return path;
}

/* The evidence */

/* A listener that was started again may serve other interfaces. */
static bool is_served(const HostFacts *f, const SeenRequest *request, UnitId listener) {
        if (request->outcome != REQUEST_SERVED || request->listener != listener)
                return false;
        return listener != UNIT_MULTICAST ||
               request->arrival_usec >= facts_unit(f, UNIT_MULTICAST_SERVICE)->active_since_usec;
}

static bool is_from_member_here(const HostFacts *f, const SeenRequest *request) {
        for (size_t i = 0; i < f->n_members; i++)
                if (f->members[i].domain.live.is_read && request_is_from(request, &f->members[i]))
                        return true;
        return false;
}

/* A mere query may be that of an administrator on this host. */
static bool has_served_guest(const HostFacts *f, UnitId listener) {
        for (size_t i = 0; i < f->n_requests; i++) {
                const SeenRequest *request = &f->requests[i];

                if (is_served(f, request, listener) &&
                        (request->has_fenced || is_from_member_here(f, request)))
                        return true;
        }
        return false;
}

/* A host also records the requests that its peers forward. */
static bool has_served_over(const HostFacts *f, const Link *link, UnitId listener) {
        for (size_t i = 0; i < f->n_requests; i++) {
                const SeenRequest *request = &f->requests[i];

                if (is_served(f, request, listener) && request->link == link->index &&
                        (f->executor.n_hosts <= 1 || is_from_member_here(f, request)))
                        return true;
        }
        return false;
}

/* For a link over which a request has come. A rule that drops for certain must be newer than that request. */
static Path pass_proven(const HostFacts *f, const Link *link, UnitId listener) {
        Path path = pass_firewall(f, link, listener);

        if (!path.is_certain)
                path.obstacle = OBSTACLE_NONE;
        return path;
}

Path path_enter(const HostFacts *f, const Link *link, UnitId listener) {
        if (has_served_over(f, link, listener))
                return pass_proven(f, link, listener);
        if (listener == UNIT_MULTICAST && link->has_joined == PRESENCE_NO)
                return (Path){ OBSTACLE_NOT_JOINED, is_isolated_bridge(&f->network, link), listener, link };
        return pass_firewall(f, link, listener);
}

/* The links */

/* The link to which the guest's port is attached: a bridge, the lower device of macvtap, or else the port itself. NULL if that is unknown. */
static const Link *find_segment(
        const NetworkFacts *network, const GuestInterface *interface, const Link *port) {
        if (interface->switch_name)
                return network_find_link_by_name(network, interface->switch_name);
        if (port->kind == LINK_MACVTAP)
                return network_find_link(network, port->parent);
        return port->master ? network_find_link(network, port->master) : port;
}

static bool is_stacked_on(const NetworkFacts *network, const Link *link, const Link *lower) {
        for (unsigned depth = 0; link && depth < STACKED_LINKS_MAX; depth++) {
                if (link == lower)
                        return true;
                if (link->kind != LINK_VLAN && link->kind != LINK_MACVLAN)
                        return false;
                link = network_find_link(network, link->parent);
        }
        return false;
}

/* True if the guest's frames can reach the host's address on this link directly. */
static bool is_entry(const NetworkFacts *network, const Link *port, const Link *segment, bool is_switch,
        const Link *link) {
        if (!link->is_up || !has_address(link))
                return false;
        if (port->kind == LINK_MACVTAP)
                return link->kind == LINK_MACVLAN && link->parent == segment->index;
        /* Only Open vSwitch knows which bridge an internal port is on. With its datapath in user space, that is a tap device. */
        if (is_switch && (link->kind == LINK_OPEN_VSWITCH || link->kind == LINK_TAP))
                return true;
        return is_stacked_on(network, link, segment);
}

/* The host has no address on the guest's network. The datagram may still arrive through another card on the same switch. */
static Path miss_multicast(const HostFacts *f, const Link *port, const Link *segment) {
        bool is_local_only = facts_are_local_only(f, UNIT_MULTICAST) != PRESENCE_NO;

        if (port->kind == LINK_MACVTAP)
                return (Path){ OBSTACLE_MACVTAP, is_local_only, UNIT_MULTICAST, segment };
        return (Path){ OBSTACLE_NO_ADDRESS, is_local_only && is_isolated_bridge(&f->network, segment),
                UNIT_MULTICAST, segment };
}

/* Likewise. A router may lead to any other link. */
static Path follow_router(const HostFacts *f, const Link *port, const Link *segment) {
        const NetworkFacts *network = &f->network;
        Path best = { .listener = UNIT_TCP };

        if (port->kind == LINK_MACVTAP && has_address(segment))
                return (Path){ OBSTACLE_MACVTAP, false, UNIT_TCP, segment };
        for (size_t i = 0; i < network->n_links; i++) {
                if (!link_is_connected(network, &network->links[i]))
                        continue;
                const Path path = path_enter(f, &network->links[i], UNIT_TCP);
                if (!best.link || path_is_better(&path, &best))
                        best = path;
        }
        return best;
}

static Path follow_links(
        const HostFacts *f, const Link *port, const Link *segment, bool is_switch, UnitId listener) {
        const NetworkFacts *network = &f->network;
        Path best = {};

        for (size_t i = 0; i < network->n_links; i++) {
                if (!is_entry(network, port, segment, is_switch, &network->links[i]))
                        continue;
                const Path path = path_enter(f, &network->links[i], listener);
                if (!best.link || path_is_better(&path, &best))
                        best = path;
        }
        if (best.link)
                return best;
        return listener == UNIT_MULTICAST ? miss_multicast(f, port, segment)
                                          : follow_router(f, port, segment);
}

static bool is_on_segment(const NetworkFacts *network, const MemberFacts *member, const Link *segment) {
        for (size_t i = 0; i < member->domain.n_interfaces; i++) {
                const GuestInterface *interface = &member->domain.interfaces[i];
                const Link *port = network_find_link_by_name(network, interface->device);

                if (port && find_segment(network, interface, port) == segment)
                        return true;
        }
        return false;
}

static bool is_from_segment(const HostFacts *f, const SeenRequest *request, const Link *segment) {
        for (size_t i = 0; i < f->n_members; i++)
                if (request_is_from(request, &f->members[i]) &&
                        is_on_segment(&f->network, &f->members[i], segment))
                        return true;
        return false;
}

/* A request that was served shows a way that the links do not: that of a member on the same segment, or one through a router. */
static Path follow_evidence(const HostFacts *f, const Link *segment, Path guess) {
        for (size_t i = 0; guess.obstacle != OBSTACLE_NONE && i < f->n_requests; i++) {
                const SeenRequest *request = &f->requests[i];
                const Link *link = network_find_link(&f->network, request->link);

                if (!link || !is_served(f, request, guess.listener))
                        continue;
                bool is_routed_back =
                        guess.listener == UNIT_TCP && guess.obstacle == OBSTACLE_MACVTAP && link == segment;
                if (is_routed_back || is_from_segment(f, request, segment))
                        guess = pass_proven(f, link, guess.listener);
        }
        return guess;
}

typedef struct KnownPath {
        const Link *segment;
        LinkKind port_kind;
        Path path;
} KnownPath;

void path_cache_done(PathCache *cache) {
        free(cache->list);
        *cache = (PathCache){};
}

Path path_follow(const HostFacts *f, PathCache *cache, const GuestInterface *interface, UnitId listener) {
        const Link *port = network_find_link_by_name(&f->network, interface->device);
        const Link *segment = port ? find_segment(&f->network, interface, port) : NULL;

        /* A port of Open vSwitch that libvirt has not attached has the whole datapath as its master. */
        if (!segment || (segment->kind == LINK_OPEN_VSWITCH && !interface->switch_name))
                return (Path){ .listener = listener };
        /* A guest with user-mode networking can reach that address, but has no port. Others may ask through a proxy. */
        if (listener == UNIT_TCP && listen_address_is_loopback(&facts_unit(f, listener)->address) &&
                !has_served_guest(f, listener))
                return (Path){ OBSTACLE_LOOPBACK, true, listener };
        for (size_t i = 0; i < cache->n; i++) {
                const KnownPath *known = &cache->list[i];

                if (known->segment == segment && known->port_kind == port->kind &&
                        known->path.listener == listener)
                        return known->path;
        }
        const Path path = follow_evidence(
                f, segment, follow_links(f, port, segment, interface->switch_name, listener));
        cache->list = must(array_grow(cache->list, cache->n, sizeof(*cache->list)));
        cache->list[cache->n++] = (KnownPath){ segment, port->kind, path };
        return path;
}
