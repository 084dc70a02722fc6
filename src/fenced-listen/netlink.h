/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The network interfaces of the host, by rtnetlink sockets from systemd. */

#include "base.h"
#include "rtnetlink.h"

enum { INTERFACES_MAX = 4096 };

typedef struct Interface {
        int ifindex;
        char name[IFNAMSIZ];
        unsigned flags; /* IFF_UP, IFF_MULTICAST, IFF_LOOPBACK */
        bool port; /* of a bridge or bond, where what it receives arrives */
} Interface;

/* Two sockets: announcements could leave no room for answers. -1: systemd passed none. */
typedef struct NetlinkSockets {
        int watch; /* ListenNetlink=route 1: readable after any change of an interface */
        int query; /* ListenNetlink=route */
} NetlinkSockets;

/* Keeps a socket from systemd. False if it is neither of the two, or a second one. */
bool netlink_take(NetlinkSockets *s, int fd);

/* Lists at most INTERFACES_MAX interfaces. fd: `ask`. The caller frees *ret. */
int netlink_interfaces(int fd, Interface **ret, size_t *ret_n);
