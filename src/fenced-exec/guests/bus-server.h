/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The private bus. Listeners connect to it and speak for the guests on their sockets; names.h has
 * the calls. A listener is dropped when it sends anything else, or does not read. For limits see
 * bus-process.h and bus-filter.h. */

#include "guests/session.h"

typedef struct BusServer BusServer;

/* Serves connections to fd, a listening AF_UNIX stream socket, and consumes fd. Peers must run as
 * root, as our own user, or in the group listen_gid. */
int bus_server_new(Guests *guests, int fd, gid_t listen_gid, BusServer **ret);

/* Ends all connections and their conversations. */
BusServer *bus_server_free(BusServer *s);
DEFINE_CLEANUP(BusServer *, bus_server_free)
