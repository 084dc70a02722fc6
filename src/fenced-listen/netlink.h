/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Lists the host's network interfaces through rtnetlink sockets that systemd passes. */

#include "base.h"
#include "rtnetlink.h"

enum { INTERFACES_MAX = 4096 };

typedef struct Interface {
        int ifindex;
        char name[IFNAMSIZ];
        unsigned flags; /* IFF_UP, IFF_MULTICAST, IFF_LOOPBACK */
        bool port; /* of a bridge or bond, which receives its traffic instead */
} Interface;

/* Separate sockets, because notifications could fill the buffer that replies need. -1: not passed by systemd. */
typedef struct NetlinkSockets {
        int watch; /* ListenNetlink=route 1: readable after any change of an interface */
        int query; /* ListenNetlink=route */
} NetlinkSockets;

/* Stores a socket from systemd. Returns false if it is of neither kind, or a duplicate. */
bool netlink_take(NetlinkSockets *s, int fd);

/* Lists at most INTERFACES_MAX interfaces. fd: the `query` socket. The caller frees *ret. */
int netlink_interfaces(int fd, Interface **ret, size_t *ret_n);
