/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Joins the sockets' multicast groups on every served interface, and tracks interface changes. Memberships outlive the
 * process because systemd keeps the sockets, so this also leaves groups that an earlier process joined on interfaces
 * that are no longer wanted. */

#include "address.h"
#include "base.h"
#include "netlink.h"

#include <systemd/sd-event.h>

enum { INTERFACE_PATTERNS_MAX = 64 };

/* Which interfaces are served. */
typedef struct InterfaceFilter {
        const char *patterns[INTERFACE_PATTERNS_MAX]; /* fnmatch(3) */
        size_t n_patterns; /* 0: all interfaces except loopback */
        bool local; /* loopback as well */
} InterfaceFilter;

/* True for an interface that is up, supports multicast, is not a bridge or bond port, and matches the filter. */
bool interface_is_wanted(const Interface *i, const InterfaceFilter *filter);

typedef struct MulticastGroups MulticastGroups;

/* Borrows fds and the filter's strings. Failure to join on an interface is only a warning. */
int multicast_groups_new(sd_event *event, const NetlinkSockets *netlink, const int *fds, size_t n_fds,
        const InterfaceFilter *filter, MulticastGroups **ret);
void multicast_groups_free(MulticastGroups *m);
DEFINE_CLEANUP(MulticastGroups *, multicast_groups_free);

/* True for an interface that was wanted at the last update. */
bool multicast_groups_serves(const MulticastGroups *m, uint32_t ifindex);
