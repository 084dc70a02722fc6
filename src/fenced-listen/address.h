/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Comparable socket addresses. IPv4-mapped IPv6 addresses become IPv4, so that a guest has a single address. */

#include "basic/base.h"
#include "basic/socket-address.h"

typedef struct Address {
        int family; /* AF_INET, AF_INET6, AF_VSOCK, AF_UNIX, or AF_UNSPEC, which equals nothing */
        /* An IP address in network order, or a CID or pid in host order. The rest is zero. */
        uint8_t bytes[16];
        uint32_t scope; /* the interface of an IPv6 link-local address, else 0 */
} Address;

/* AF_UNSPEC for families other than IP and vsock. */
Address address_from_sockaddr(const SocketAddress *sa);

/* The address that a socket is bound to. */
int address_of_socket(int fd, Address *ret);

/* The process at the other end of a Unix socket: equal for all its connections, or AF_UNSPEC. */
Address address_of_peer_process(int fd);

/* 4 for IPv4, 16 for IPv6, else 0. */
size_t address_size(const Address *a);

bool address_equal(const Address *a, const Address *b);

/* True for the CIDs of the hypervisor and of the host. No guest has them. */
bool address_is_vsock_host(const Address *a);

bool address_is_link_local(const Address *a); /* fe80::/10 */
bool address_is_multicast(const Address *a);
