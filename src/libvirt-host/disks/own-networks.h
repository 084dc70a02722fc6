/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The addresses that no other host can have: loopback, and the IPv4 subnets of this host's NAT and isolated networks. libvirt routes the
 * IPv6 subnet of a NAT network, and the subnet of an inactive network may be in use elsewhere. */

#include "basic/base.h"

#define NETWORK_STATUS_DIR "/run/libvirt/network" /* the active ones */

enum { OWN_NETWORKS_MAX = 256 }; /* further ones count as reachable */

typedef struct Subnet {
        uint32_t address, mask; /* in host byte order */
} Subnet;

typedef struct OwnNetworks {
        Subnet list[OWN_NETWORKS_MAX];
        size_t n;
} OwnNetworks;

/* Takes a file of NETWORK_STATUS_DIR. */
void own_networks_add(OwnNetworks *networks, const char *xml);

/* Takes a client of exports(5), without its options. False for any name but localhost. */
bool own_networks_contain(const OwnNetworks *networks, const char *client);
