/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "identity/neighbour.h"
#include "basic/log.h"
#include "ipc/worker-protocol.h"

#include <stdio.h>
#include <sys/socket.h>

/* The current request and reply of one lookup. */
typedef struct NeighbourQuery {
        const NeighbourKernel *kernel;
        RtnetlinkRequest request;
        void *answer; /* RTNETLINK_BUFFER_SIZE */
        size_t size;
} NeighbourQuery;

int neighbour_call_socket(const struct nlmsghdr *request, void *answer, size_t *ret_size, void *userdata) {
        return rtnetlink_call(*(const int *) userdata, request, answer, ret_size);
}

static int ask_kernel(NeighbourQuery *query) {
        return query->kernel->ask(&query->request.h, query->answer, &query->size, query->kernel->userdata);
}

static NeighbourOutcome log_unknown(int error, const char *what) {
        log_full_errno(LOG_DEBUG, error, "Cannot ask the kernel for %s: %m", what);
        return NEIGHBOUR_UNKNOWN;
}

static bool is_link_local(int family, const uint8_t *address) {
        return family == AF_INET6 && address[0] == 0xfe && (address[1] & 0xc0) == 0x80;
}

static NeighbourOutcome find_interface(
        NeighbourQuery *query, int family, const uint8_t *address, uint32_t interface, uint32_t *ret) {
        RouteReply route;

        rtnetlink_request_route(
                &query->request, family, address, is_link_local(family, address) ? interface : 0);
        int r = ask_kernel(query);
        if (r >= 0)
                r = rtnetlink_parse_route(query->answer, query->size, &route);
        if (r == -ENETUNREACH || r == -EHOSTUNREACH || r == -EACCES || r == -EINVAL)
                return NEIGHBOUR_NO_ROUTE; /* or an unreachable, prohibit or blackhole route */
        if (r < 0)
                return log_unknown(r, "a route");
        if (route.type == RTN_LOCAL)
                return NEIGHBOUR_THIS_HOST;
        if (route.type != RTN_UNICAST || route.interface == 0)
                return NEIGHBOUR_NO_ROUTE;
        if (route.indirect)
                return NEIGHBOUR_ROUTED;
        if (interface != 0 && route.interface != interface)
                return NEIGHBOUR_WRONG_INTERFACE;
        *ret = route.interface;
        return NEIGHBOUR_FOUND;
}

static int find_link(NeighbourQuery *query, uint32_t interface, LinkReply *ret) {
        netlink_request_link(&query->request, interface);
        int r = ask_kernel(query);
        return r < 0 ? r : netlink_parse_link(query->answer, query->size, ret);
}

static NeighbourOutcome find_mac(
        NeighbourQuery *query, int family, const uint8_t *address, uint32_t interface, NeighbourReply *ret) {
        netlink_request_neighbour(&query->request, family, address, interface);
        int r = ask_kernel(query);
        if (r >= 0)
                r = netlink_parse_neighbour(query->answer, query->size, ret);
        if (r == -ENOENT)
                return NEIGHBOUR_NO_ENTRY;
        if (r < 0)
                return log_unknown(r, "a neighbour");
        return ret->usable ? NEIGHBOUR_FOUND : NEIGHBOUR_NO_ENTRY;
}

static int find_entry(NeighbourQuery *query, uint32_t bridge, const LinkReply *link,
        const uint8_t mac[static MAC_SIZE], FdbReply *ret) {
        netlink_request_fdb(&query->request, bridge, mac, link->vlan);
        int r = ask_kernel(query);
        return r < 0 ? r : netlink_parse_fdb(query->answer, query->size, ret);
}

static NeighbourOutcome find_port(NeighbourQuery *query, uint32_t bridge, const LinkReply *link,
        const uint8_t mac[static MAC_SIZE], uint32_t *ret) {
        FdbReply fdb;
        int r = find_entry(query, bridge, link, mac, &fdb);

        if (r == -ENOENT)
                return NEIGHBOUR_NO_PORT;
        if (r < 0)
                return log_unknown(r, "the port of a MAC address");
        if (!fdb.learned || fdb.port == bridge)
                return NEIGHBOUR_NO_PORT;
        *ret = fdb.port;
        return NEIGHBOUR_FOUND;
}

static NeighbourOutcome find_neighbour(
        NeighbourQuery *query, int family, const uint8_t *address, uint32_t interface, Neighbour *ret) {
        NeighbourReply neighbour = {};
        LinkReply bridge, port;
        Neighbour n = {};

        NeighbourOutcome outcome = find_interface(query, family, address, interface, &n.bridge);
        if (outcome != NEIGHBOUR_FOUND)
                return outcome;
        int r = find_link(query, n.bridge, &bridge);
        if (r < 0)
                return log_unknown(r, "an interface");
        outcome = find_mac(query, family, address, n.bridge, &neighbour);
        if (outcome != NEIGHBOUR_FOUND)
                return outcome;
        if (!bridge.bridge) {
                const uint8_t *mac = neighbour.mac;

                *ret = (Neighbour){ n.bridge, n.bridge };
                (void) snprintf(ret->name, sizeof(ret->name), "%02x%02x%02x%02x%02x%02x", mac[0], mac[1],
                        mac[2], mac[3], mac[4], mac[5]);
                return NEIGHBOUR_FOUND;
        }
        outcome = find_port(query, n.bridge, &bridge, neighbour.mac, &n.port);
        if (outcome != NEIGHBOUR_FOUND)
                return outcome;
        r = find_link(query, n.port, &port);
        if (r < 0)
                return log_unknown(r, "a port");
        memcpy(n.name, port.name, sizeof(n.name));
        n.is_tap = port.is_tap;
        *ret = n;
        return NEIGHBOUR_FOUND;
}

NeighbourOutcome neighbour_find(const NeighbourKernel *kernel, int family, const uint8_t *address,
        uint32_t interface, Neighbour *ret) {
        _cleanup_free_ void *buffer = NULL;

        if (!kernel->ask || (family != AF_INET && family != AF_INET6))
                return NEIGHBOUR_UNKNOWN;
        buffer = malloc(RTNETLINK_BUFFER_SIZE);
        if (!buffer)
                return NEIGHBOUR_UNKNOWN;
        NeighbourQuery query = { .kernel = kernel, .answer = buffer };
        return find_neighbour(&query, family, address, interface, ret);
}

bool neighbour_port_is_gone(const NeighbourKernel *kernel, const Neighbour *neighbour) {
        _cleanup_free_ void *buffer = malloc(RTNETLINK_BUFFER_SIZE);
        NeighbourQuery query = { .kernel = kernel, .answer = buffer };

        return buffer && find_link(&query, neighbour->port, &(LinkReply){}) == -ENODEV;
}

bool neighbour_find_age(const char *bridge, const struct ether_addr *mac, uint64_t *ret_usec, void *kernel) {
        _cleanup_free_ void *buffer = malloc(RTNETLINK_BUFFER_SIZE);
        NeighbourQuery query = { .kernel = kernel, .answer = buffer };
        LinkReply link = {};
        FdbReply fdb = {};

        netlink_request_named_link(&query.request, bridge);
        if (!buffer || ask_kernel(&query) < 0 || netlink_parse_link(buffer, query.size, &link) < 0 ||
                !link.bridge)
                return false;
        if (find_entry(&query, link.index, &link, mac->ether_addr_octet, &fdb) < 0 || !fdb.has_age)
                return false;
        /* Otherwise any guest of this host could block the fence of another. */
        if (find_link(&query, fdb.port, &link) < 0 || link.is_tap)
                return false;
        *ret_usec = fdb.age_usec;
        return true;
}

const char *neighbour_outcome_reason(NeighbourOutcome outcome) {
        static const char *const reasons[_NEIGHBOUR_OUTCOME_MAX] = {
                [NEIGHBOUR_UNKNOWN] =
                        "LocalGuestsOnly=yes, and the kernel query for the guest's port failed; "
                        "after an upgrade, restart fence-virt-exec.socket",
                [NEIGHBOUR_FOUND] = "found",
                [NEIGHBOUR_THIS_HOST] =
                        "LocalGuestsOnly=yes, and the request came from an address of this host",
                [NEIGHBOUR_NO_ROUTE] = "LocalGuestsOnly=yes, and there is no route to the guest",
                [NEIGHBOUR_ROUTED] =
                        "LocalGuestsOnly=yes, and the guest is behind a gateway; for that, set LocalGuestsOnly=no",
                [NEIGHBOUR_WRONG_INTERFACE] =
                        "LocalGuestsOnly=yes, and the route to the guest uses a different "
                        "interface than the request arrived on",
                [NEIGHBOUR_NO_ENTRY] =
                        "LocalGuestsOnly=yes, and the guest is not in the kernel's neighbour table",
                [NEIGHBOUR_NO_PORT] =
                        "LocalGuestsOnly=yes, and the guest was not seen at any port of its bridge",
        };

        return reasons[outcome];
}
