/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Decides whether this node has reason to think that it has lost its own network. No I/O; network-facts.h gathers the facts, and
 * race-rule.h says what follows. */

#include "basic/ip-address.h"
#include "race-rule.h"

enum { CLUSTER_LINKS_MAX = 8, GATEWAYS_MAX = 16, ISOLATION_TEXT_SIZE = 256 };

/* In each enum, zero is no reason to wait. It also stands for what cannot be read. */
typedef enum LinkFault {
        LINK_NO_FAULT = 0,
        LINK_ADDRESS_GONE,
        LINK_NO_CARRIER, /* also if the interface is down */
        LINK_ON_LOCALHOST, /* where the transport udp moves when its interface is down or its address is gone */
        LINK_PEERS_BLOCKED, /* this node's firewall refuses corosync's datagrams to every other node */
} LinkFault;

typedef enum GatewayFault {
        GATEWAY_NO_FAULT = 0,
        GATEWAY_SILENT, /* it does not answer ARP or neighbor discovery, or its interface has no carrier */
        GATEWAY_BLOCKED, /* this node's firewall refuses even a reply to it */
} GatewayFault;

typedef struct ClusterLink {
        Address address; /* this node's, with corosync's port */
        char interface[IFNAMSIZ]; /* "" if the address is gone */
        LinkFault fault;
} ClusterLink;

typedef struct Gateway {
        Address address; /* AF_UNSPEC for a default route without one */
        unsigned interface;
        GatewayFault fault;
} Gateway;

typedef struct NetworkFacts {
        ClusterLink links[CLUSTER_LINKS_MAX];
        size_t n_links; /* 0 unless corosync runs */
        Gateway gateways[GATEWAYS_MAX];
        size_t n_gateways;
} NetworkFacts;

typedef enum Isolation {
        ISOLATION_NONE = 0,
        ISOLATION_LINKS_DOWN,
        ISOLATION_GATEWAY_SILENT,
        ISOLATION_FIREWALL,
} Isolation;

Isolation isolation_judge(const NetworkFacts *facts);

/* The same during a wait, where evidence that is merely gone is no repair. */
Isolation isolation_since(const NetworkFacts *facts, Suspicion before);

/* The partition matters only for ISOLATION_GATEWAY_SILENT. */
[[nodiscard]] Suspicion isolation_suspicion(Isolation isolation, Partition partition);

/* The evidence, as a clause for the log. `isolation` is what isolation_judge() has returned, and not ISOLATION_NONE. */
void isolation_describe(
        const NetworkFacts *facts, Isolation isolation, char ret[static ISOLATION_TEXT_SIZE]);
