/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* This host's interfaces and packet filters. */

#include "health/facts/units.h"
#include "qemu/quiet.h"

#include <json-c/json.h>

typedef enum LinkKind {
        LINK_OTHER = 0,
        LINK_LOOPBACK,
        LINK_BRIDGE,
        LINK_TAP,
        LINK_VLAN,
        LINK_MACVLAN, /* or ipvlan */
        LINK_MACVTAP,
        LINK_OPEN_VSWITCH,
} LinkKind;

typedef struct Link { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        const char *name;
        unsigned index;
        LinkKind kind;
        unsigned master, parent; /* indices, or 0 */
        bool is_up, has_carrier;
        bool has_ipv4, has_ipv6; /* an address other than a link-local one, which the agent does not use */
        bool snoops_without_querier;
        Presence has_joined; /* the multicast listener's group */
} Link;

/* Each is NULL if it has no rules for incoming packets, or was not read. */
typedef struct FirewallFacts {
        /* "default_zone", and under "zones", "policies" and "services" the settings of each, as firewalld.dbus(5) names them. Only the
         * zones and policies that are active, and their services. */
        json_object *firewalld;
        json_object *nftables; /* libnftables-json(5) */
        const char *iptables, *ip6tables; /* the output of -S */
} FirewallFacts;

typedef struct NetworkFacts {
        Link *links; /* none unless a network listener is active, and the caller is root */
        size_t n_links;
        FirewallFacts firewall;
} NetworkFacts;

/* NULL if there is none. */
const Link *network_find_link(const NetworkFacts *network, unsigned index);
const Link *network_find_link_by_name(const NetworkFacts *network, const char *name);
