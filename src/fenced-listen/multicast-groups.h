/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Joins the sockets' multicast groups on every served interface, and tracks interface changes. Memberships outlive the
 * process because systemd keeps the sockets, so this also leaves groups that an earlier process joined on interfaces
 * that are no longer wanted. */

#include "address.h"
#include "basic/rtnetlink.h"

#include <systemd/sd-event.h>

/* Lists the host's network interfaces through rtnetlink sockets that systemd passes. */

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

/* Lists at most INTERFACES_MAX interfaces, and returns 1 if any is left out. fd: the `query` socket. The caller frees *ret. */
int netlink_interfaces(int fd, Interface **ret, size_t *ret_n);

/* --- memberships --- */

enum { INTERFACE_PATTERNS_MAX = 64 };

/* Which interfaces are served. */
typedef struct InterfaceFilter {
        const char *patterns[INTERFACE_PATTERNS_MAX]; /* fnmatch(3) */
        size_t n_patterns; /* 0: all interfaces except loopback */
        bool local; /* loopback as well */
} InterfaceFilter;

/* True for an interface that is up, supports multicast, is not a bridge or bond port, and matches the filter. */
bool interface_is_wanted(const Interface *interface, const InterfaceFilter *filter);

typedef struct MulticastGroups MulticastGroups;

/* Borrows fds and the filter's strings. Failure to join on an interface is only a warning. */
int multicast_groups_new(sd_event *event, const NetlinkSockets *netlink, const int *fds, size_t n_fds,
        const InterfaceFilter *filter, MulticastGroups **ret);
void multicast_groups_free(MulticastGroups *m);
DEFINE_CLEANUP(MulticastGroups *, multicast_groups_free);

/* True for an interface that was wanted at the last update. */
bool multicast_groups_serves(const MulticastGroups *m, uint32_t ifindex);
