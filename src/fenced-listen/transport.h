/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Describes the transports (tcp, multicast, serial, vsock), and validates the sockets that systemd passes. */

#include "listener-limits.h"
#include "multicast-groups.h"
#include "session.h"

typedef struct ListenerTransport {
        const char *name; /* of --transport=, ORIGIN_TRANSPORT and the sockets */
        int type; /* SOCK_STREAM: connections are accepted. SOCK_DGRAM: guests are called back */
        WireKind kind;
        const ListenerPhase *flow; /* NULL: connections are channels, which carry any number of frames */
        const ListenerPhase *unsigned_flow; /* for packets without hash. NULL: these are refused */
        bool idles; /* supports --idle=: the process has no state outside its sockets */
        bool joins; /* joins multicast groups on interfaces */
        bool has_local; /* recognises requests from this host, which need --allow-local */
        bool dials; /* supports --connect= */
        const char *socket; /* what check() expects, for error messages */
        bool (*check)(int fd);
} ListenerTransport;

/* Static storage. NULL for an unknown name. */
const ListenerTransport *transport_find(const char *name);

/* True for the names that systemd gives to sockets of this transport: FileDescriptorName=NAME, or
 * by default the name of the unit, ANYTHING@NAME.socket. */
bool transport_owns(const ListenerTransport *t, const char *fd_name);

/* Takes the sockets that systemd passed and makes them non-blocking. All must belong to this transport; multicast also
 * needs both rtnetlink sockets. Logs errors: -ENOTCONN for a missing socket, -EPROTOTYPE for a wrong one. */
int transport_take_sockets(
        const ListenerTransport *t, NetlinkSockets *netlink, int ret_fds[static SOCKETS_MAX], size_t *ret_n);
