/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* IP addresses, name lookups with a deadline, and routes. */

#include "basic/base.h"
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
AddressText address_format(const Address *a);
/* Ignores the ports. */
bool address_equal(const Address *a, const Address *b);
uint16_t address_port(const Address *a);
void address_set_port(Address *a, uint16_t port);

/* Takes a number or a name. Returns how many addresses it has, of which at most n_max are stored. The deadline is CLOCK_MONOTONIC. */
size_t address_resolve(const char *name, uint64_t deadline_usec, Address *ret, size_t n_max);

typedef struct Route {
        char interface[IFNAMSIZ];
        unsigned index;
        Address source;
        bool is_neighbor; /* on an Ethernet of this host, without a router */
        struct ether_addr own_mac; /* for a neighbor */
} Route;

/* -ELOOP: the address belongs to this host. */
int address_find_route(const Address *a, Route *ret);
