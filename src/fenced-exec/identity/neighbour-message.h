/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What neighbour.c asks the kernel beside routes, and how to read the answers. Pure. */

#include "base.h"
#include "rtnetlink.h"

enum { MAC_SIZE = 6 };

/* Which MAC address does an IP address have on this interface? */
void netlink_request_neighbour(RtnetlinkRequest *q, int family, const uint8_t *address, uint32_t interface);

void netlink_request_link(RtnetlinkRequest *q, uint32_t interface);

/* At which port of a bridge was this MAC address seen? vlan: 0 for a bridge that ignores VLANs. */
void netlink_request_fdb(
        RtnetlinkRequest *q, uint32_t bridge, const uint8_t mac[static MAC_SIZE], uint16_t vlan);

/* Which ports does a bridge have? The answer comes in pieces. */
void netlink_request_ports(RtnetlinkRequest *q, uint32_t bridge);

typedef struct RouteReply {
        unsigned type; /* RTN_UNICAST, RTN_LOCAL, ... */
        uint32_t interface;
        bool indirect; /* by a gateway or a tunnel */
} RouteReply;

typedef struct NeighbourReply {
        bool usable; /* the address has answered, or an administrator has set it */
        uint8_t mac[MAC_SIZE]; /* if usable */
} NeighbourReply;

typedef struct LinkReply {
        char name[IFNAMSIZ];
        bool bridge; /* a Linux bridge */
        uint16_t vlan; /* the default VLAN of a bridge that filters by VLAN, else 0 */
} LinkReply;

typedef struct FdbReply {
        uint32_t port;
        bool learned; /* seen there lately, or set by hand. False for a MAC address of this host */
} FdbReply;

/* Each reads the answer to one question. 0; the kernel's error; or -EBADMSG if this is no answer to
 * the question. Only 0 sets *ret. The bytes are aligned like a struct nlmsghdr. */
int netlink_parse_route(const void *bytes, size_t size, RouteReply *ret);
int netlink_parse_neighbour(const void *bytes, size_t size, NeighbourReply *ret);
int netlink_parse_link(const void *bytes, size_t size, LinkReply *ret);
int netlink_parse_fdb(const void *bytes, size_t size, FdbReply *ret);

/* Reads one piece of the answer about the ports of a bridge. Asks `is_known` about each port that
 * is up, and so may send. 1: another piece follows. 0: this was the last one, and all ports are
 * known. -ENOENT: a port is not known. -EINTR: the ports have changed meanwhile. */
int netlink_parse_ports(const void *bytes, size_t size, uint32_t bridge,
        bool (*is_known)(const char *name, void *userdata), void *userdata);
