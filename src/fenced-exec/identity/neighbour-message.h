/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Builds and parses the rtnetlink messages for neighbour.c. No I/O. */

#include "base.h"
#include "rtnetlink.h"

enum { MAC_SIZE = 6 };

/* Requests the MAC address of an IP address on this interface. */
void netlink_request_neighbour(RtnetlinkRequest *q, int family, const uint8_t *address, uint32_t interface);

void netlink_request_link(RtnetlinkRequest *q, uint32_t interface);

/* Requests the bridge port of a MAC address. vlan: 0 for a bridge without VLAN filtering. */
void netlink_request_fdb(
        RtnetlinkRequest *q, uint32_t bridge, const uint8_t mac[static MAC_SIZE], uint16_t vlan);

/* Requests the ports of a bridge. The reply is a multipart dump. */
void netlink_request_ports(RtnetlinkRequest *q, uint32_t bridge);

typedef struct RouteReply {
        unsigned type; /* RTN_UNICAST, RTN_LOCAL, ... */
        uint32_t interface;
        bool indirect; /* through a gateway or tunnel */
} RouteReply;

typedef struct NeighbourReply {
        bool usable; /* the entry is resolved or static */
        uint8_t mac[MAC_SIZE]; /* if usable */
} NeighbourReply;

typedef struct LinkReply {
        char name[IFNAMSIZ];
        bool bridge; /* a Linux bridge */
        uint16_t vlan; /* the default VLAN of a bridge that filters by VLAN, else 0 */
} LinkReply;

typedef struct FdbReply {
        uint32_t port;
        bool learned; /* learned recently, or static; false for a MAC address of this host */
} FdbReply;

/* Each parses the reply to one request. Returns 0, the kernel's error, or -EBADMSG for an unexpected message. Sets *ret
 * only on success. The bytes must be aligned for struct nlmsghdr. */
int netlink_parse_route(const void *bytes, size_t size, RouteReply *ret);
int netlink_parse_neighbour(const void *bytes, size_t size, NeighbourReply *ret);
int netlink_parse_link(const void *bytes, size_t size, LinkReply *ret);
int netlink_parse_fdb(const void *bytes, size_t size, FdbReply *ret);

/* Parses one part of the port dump, and calls `is_known` for each port that is up and can therefore send. 1: more parts
 * follow. 0: done, and all ports are known. -ENOENT: a port is unknown. -EINTR: the ports changed during the dump. */
int netlink_parse_ports(const void *bytes, size_t size, uint32_t bridge,
        bool (*is_known)(const char *name, void *userdata), void *userdata);
