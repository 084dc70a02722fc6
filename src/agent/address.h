/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Resolves host names and connects to socket addresses, with deadlines. */

#include "base.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <linux/vm_sockets.h>

enum {
        ADDRESSES_MAX = 16,
        VSOCK_CID_HOST = 2, /* 0 is the hypervisor, 1 is loopback */
        VSOCK_PORT_UNSIGNED = 929,
        VSOCK_PORT_RESERVED_MAX = 1023, /* only root can listen on ports up to this one */
};

typedef union Address {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
        struct sockaddr_vm vsock;
        struct sockaddr_storage storage;
} Address;

socklen_t address_size(const Address *a);

/* Resolves "10.0.0.1", "fe80::1%eth0" or "host", keeping the resolver's order. getaddrinfo(3) has no timeout, so names
 * are resolved in a child that is killed at the deadline. Returns the number of addresses, -ENOENT for an unknown name,
 * -ETIMEDOUT, or another negative errno. */
int address_resolve(const char *host, uint16_t port, uint64_t deadline, Address ret[static ADDRESSES_MAX]);

Address address_vsock(unsigned cid, unsigned port);

/* Returns a connected stream socket, or -ETIMEDOUT or another negative errno. */
int address_connect(const Address *a, uint64_t deadline);
