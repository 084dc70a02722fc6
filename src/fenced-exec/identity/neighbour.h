/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the Linux bridge and port behind an IP address with three kernel lookups: the route, the neighbour table (IP to
 * MAC address), and the bridge's forwarding database (MAC address to port). A guest can choose its addresses, but not
 * its port. */

#include "identity/neighbour-message.h"

typedef enum NeighbourOutcome {
        NEIGHBOUR_UNKNOWN = 0, /* the kernel query failed */
        NEIGHBOUR_FOUND,
        NEIGHBOUR_THIS_HOST, /* the address is local */
        NEIGHBOUR_NO_ROUTE,
        NEIGHBOUR_ROUTED, /* behind a gateway */
        NEIGHBOUR_WRONG_INTERFACE, /* the route does not use the ingress interface */
        NEIGHBOUR_NO_BRIDGE, /* the interface is not a Linux bridge */
        NEIGHBOUR_NO_ENTRY, /* not in the neighbour table, perhaps not yet */
        NEIGHBOUR_NO_PORT, /* not in the forwarding database */
        _NEIGHBOUR_OUTCOME_MAX,
} NeighbourOutcome;

typedef struct Neighbour {
        uint32_t bridge, port; /* interface indices, which the kernel does not reuse */
        char name[IFNAMSIZ]; /* of the port */
} Neighbour;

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

/* True if `is_known` returns true for every bridge port that is up. False on any error. */
bool neighbour_knows_all_ports(const NeighbourKernel *kernel, uint32_t bridge,
        bool (*is_known)(const char *name, void *userdata), void *userdata);

/* The reason for a refusal, as a static string for the audit record. */
const char *neighbour_outcome_reason(NeighbourOutcome o);
