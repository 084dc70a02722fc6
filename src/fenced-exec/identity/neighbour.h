/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the Linux bridge and port behind an IP address with three kernel lookups: the route, the neighbour table (IP to
 * MAC address), and the bridge's forwarding database (MAC address to port). A guest can choose its addresses, but not
 * its port.
 *
 * On any other interface, such as that of Open vSwitch, of macvlan or of a VLAN, the MAC address stands in for the port. It proves less. */

#include "basic/rtnetlink.h"

#include <net/ethernet.h>

typedef enum NeighbourOutcome {
        NEIGHBOUR_UNKNOWN = 0, /* the kernel query failed */
        NEIGHBOUR_FOUND,
        NEIGHBOUR_THIS_HOST, /* the address is local */
        NEIGHBOUR_NO_ROUTE,
        NEIGHBOUR_ROUTED, /* behind a gateway */
        NEIGHBOUR_WRONG_INTERFACE, /* the route does not use the ingress interface */
        NEIGHBOUR_NO_ENTRY, /* not in the neighbour table, perhaps not yet */
        NEIGHBOUR_NO_PORT, /* not in the forwarding database */
        _NEIGHBOUR_OUTCOME_MAX,
} NeighbourOutcome;

typedef struct Neighbour {
        uint32_t bridge,
                port; /* interface indices, which the kernel does not reuse. Without a Linux bridge, both are the interface */
        char name[IFNAMSIZ]; /* of the port. Without a Linux bridge, the twelve digits of the MAC address */
        bool is_tap; /* as the port of a QEMU domain is, unlike an uplink */
} Neighbour;

static inline bool neighbour_has_port(const Neighbour *n) {
        return n->port != n->bridge;
}

/* Lets tests replace the kernel. `ask` behaves like rtnetlink_call(). */
typedef struct NeighbourKernel {
        int (*ask)(const struct nlmsghdr *request, void *answer, size_t *ret_size, void *userdata);
        void *userdata;
} NeighbourKernel;

/* Queries the real kernel. userdata points to the rtnetlink descriptor. */
int neighbour_call_socket(const struct nlmsghdr *request, void *answer, size_t *ret_size, void *userdata);

/* family, address: as in Requester. interface: the ingress interface, or 0 if unknown; required for an IPv6 link-local
 * address. Only NEIGHBOUR_FOUND sets *ret. */
NeighbourOutcome neighbour_find(const NeighbourKernel *kernel, int family, const uint8_t *address,
        uint32_t interface, Neighbour *ret);

/* True if the kernel says that the port no longer exists. A tap device vanishes with its QEMU. */
bool neighbour_port_is_gone(const NeighbourKernel *kernel, const Neighbour *neighbour);

/* How long ago the bridge with this name has last got a frame from the MAC address. False if it has no such entry, or has it on a tap.
 * A BridgeWitness, whose userdata is a NeighbourKernel. */
bool neighbour_find_age(const char *bridge, const struct ether_addr *mac, uint64_t *ret_usec, void *kernel);

/* The reason for a refusal, as a static string for the audit record. */
const char *neighbour_outcome_reason(NeighbourOutcome outcome);

/* neighbour-message.c builds and parses the rtnetlink messages. No I/O. */

enum { MAC_SIZE = 6 };

/* Requests the MAC address of an IP address on this interface. */
void netlink_request_neighbour(
        RtnetlinkRequest *request, int family, const uint8_t *address, uint32_t interface);

void netlink_request_link(RtnetlinkRequest *request, uint32_t interface);
void netlink_request_named_link(RtnetlinkRequest *request, const char *name);

/* Requests the bridge port of a MAC address. vlan: 0 for a bridge without VLAN filtering. */
void netlink_request_fdb(
        RtnetlinkRequest *request, uint32_t bridge, const uint8_t mac[static MAC_SIZE], uint16_t vlan);

typedef struct NeighbourReply {
        bool usable; /* the entry is resolved or static */
        uint8_t mac[MAC_SIZE]; /* if usable */
} NeighbourReply;

typedef struct LinkReply {
        uint32_t index;
        char name[IFNAMSIZ];
        bool bridge; /* a Linux bridge */
        bool is_tap;
        uint16_t vlan; /* the default VLAN of a bridge that filters by VLAN, else 0 */
} LinkReply;

typedef struct FdbReply {
        uint32_t port;
        bool learned; /* learned recently, or static; false for a MAC address of this host */
        bool has_age; /* it was learned from a frame */
        uint64_t age_usec; /* of the last one */
} FdbReply;

/* Each parses the reply to one request. Returns 0, the kernel's error, or -EBADMSG for an unexpected message. Sets *ret
 * only on success. The bytes must be aligned for struct nlmsghdr. */
int netlink_parse_neighbour(const void *bytes, size_t size, NeighbourReply *ret);
int netlink_parse_link(const void *bytes, size_t size, LinkReply *ret);
int netlink_parse_fdb(const void *bytes, size_t size, FdbReply *ret);
