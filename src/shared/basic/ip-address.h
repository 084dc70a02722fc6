/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* IP addresses, name lookups with a deadline, and routes. */

#include "basic/rtnetlink.h"
#include "basic/socket-address.h"

#include <net/ethernet.h>
#include <net/if.h>

enum { ADDRESS_TEXT_SIZE = INET6_ADDRSTRLEN + IFNAMSIZ };

/* One whose family is AF_INET or AF_INET6, or AF_UNSPEC for none. */
typedef SocketAddress Address;

typedef struct AddressText {
        char text[ADDRESS_TEXT_SIZE];
} AddressText;

/* False unless the text is numeric. */
bool address_parse(const char *text, Address *ret);
/* False if the attribute is missing or too short. */
bool address_from_attribute(RtnetlinkBytes attributes, uint16_t type, int family, Address *ret);
AddressText address_format(const Address *a);
/* Ignores the ports. */
bool address_equal(const Address *a, const Address *b);
uint16_t address_port(const Address *a);
void address_set_port(Address *a, uint16_t port);

enum { RESOLVE_ADDRESSES_MAX = 32 };

typedef enum ResolveFlags {
        RESOLVE_OWN_FAMILIES = 1 << 0, /* only the families in which this machine has an address */
        RESOLVE_WITHOUT_NSS =
                1 << 1, /* only /etc/hosts and DNS, since a static program must not load NSS modules */
} ResolveFlags;

/* Resolves "10.0.0.1", "fe80::1%eth0" or "host", keeping the resolver's order. getaddrinfo(3) has no timeout, so a name is resolved by
 * child_call(), until the deadline of CLOCK_MONOTONIC. Returns how many addresses were stored, from 1 to n_max; or -ENOENT for an unknown
 * name, -EAGAIN if no name server answers, -ETIMEDOUT, or another negative errno. */
int address_resolve(const char *name, ResolveFlags flags, uint64_t deadline_usec, Address *ret, int n_max);

typedef struct Route {
        char interface[IFNAMSIZ];
        unsigned index;
        Address source;
        bool is_neighbor; /* on an Ethernet of this host, without a router */
        struct ether_addr own_mac; /* for a neighbor */
} Route;

/* -ELOOP: the address belongs to this host. */
int address_find_route(const Address *a, Route *ret);
