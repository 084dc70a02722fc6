/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the Linux bridge and the port that an address is at. The kernel tells it in three steps:
 * the route, the neighbour table (IP address to MAC address), and the bridge's forwarding database
 * (MAC address to port). A guest chooses its addresses, but not its port. */

#include "identity/neighbour-message.h"

/* Zero claims nothing. */
typedef enum NeighbourOutcome {
        NEIGHBOUR_UNKNOWN = 0, /* the kernel cannot be asked, or does not answer */
        NEIGHBOUR_FOUND,
        NEIGHBOUR_THIS_HOST, /* the address is one of this host */
        NEIGHBOUR_NO_ROUTE,
        NEIGHBOUR_ROUTED, /* behind a gateway */
        NEIGHBOUR_ELSEWHERE, /* the route leaves by another interface than the request came in by */
        NEIGHBOUR_NO_BRIDGE, /* the interface is no Linux bridge */
        NEIGHBOUR_NO_ENTRY, /* not in the neighbour table, perhaps not yet */
        NEIGHBOUR_NO_PORT, /* not in the forwarding database */
        _NEIGHBOUR_OUTCOME_MAX,
} NeighbourOutcome;

typedef struct Neighbour {
        uint32_t bridge, port; /* interface indices, which the kernel does not use again */
        char name[IFNAMSIZ]; /* of the port */
} Neighbour;

/* Who answers the questions. `ask` does what rtnetlink_call() does. */
typedef struct NeighbourKernel {
        int (*ask)(const struct nlmsghdr *request, void *answer, size_t *ret_size, void *userdata);
        void *userdata;
} NeighbourKernel;

/* Asks the real kernel. userdata: an int, the rtnetlink socket. */
int neighbour_call_socket(const struct nlmsghdr *request, void *answer, size_t *ret_size, void *userdata);

/* family, address: as in Requester. interface: the one that the request came in by, or 0 if that is
 * not known. An IPv6 link-local address needs it. Only NEIGHBOUR_FOUND sets *ret. */
NeighbourOutcome neighbour_find(const NeighbourKernel *kernel, int family, const uint8_t *address,
        uint32_t interface, Neighbour *ret);

/* True if `is_known` is, for every port of the bridge that is up. False if in doubt. */
bool neighbour_knows_all_ports(const NeighbourKernel *kernel, uint32_t bridge,
        bool (*is_known)(const char *name, void *userdata), void *userdata);

/* Why the request is refused: one sentence for the audit. Static storage. */
const char *neighbour_outcome_reason(NeighbourOutcome o);
