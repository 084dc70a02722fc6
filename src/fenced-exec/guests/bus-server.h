/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The server of the private bus, over which listeners relay their guests' requests; names.h lists the calls. A listener
 * that sends anything else, or does not read, is disconnected. See bus-process.h and bus-filter.h for limits. */

#include "guests/session.h"

typedef struct BusServer BusServer;

/* Serves connections to fd, a listening AF_UNIX stream socket, and consumes fd. Peers must run as
 * root, as our own user, or in the group listen_gid. */
int bus_server_new(Guests *guests, int fd, gid_t listen_gid, BusServer **ret);

/* Closes all connections and aborts their sessions. */
BusServer *bus_server_free(BusServer *s);
DEFINE_CLEANUP(BusServer *, bus_server_free)
