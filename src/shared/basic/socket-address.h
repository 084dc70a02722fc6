/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <linux/netlink.h>
#include <linux/vm_sockets.h>

/* For system calls. A union, because casts between these structs would break strict aliasing. The largest member comes first, so that {}
 * clears all of it. */
typedef union SocketAddress {
        struct sockaddr_in6 ipv6;
        struct sockaddr_in ipv4;
        struct sockaddr_vm vsock;
        struct sockaddr_nl netlink;
        struct sockaddr any;
} SocketAddress;

/* The length for bind(2) and connect(2). 0 for a family other than IP and vsock. */
static inline socklen_t socket_address_size(const SocketAddress *a) {
        switch (a->any.sa_family) {
        case AF_INET:
                return sizeof(a->ipv4);
        case AF_INET6:
                return sizeof(a->ipv6);
        case AF_VSOCK:
                return sizeof(a->vsock);
        default:
                return 0;
        }
}
