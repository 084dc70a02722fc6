/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The server of the private bus, over which listeners relay their guests' requests; names.h lists the calls. A listener
 * that sends anything else, or does not read, is disconnected. bus-filter.h has further limits. */

#include "guests/steps.h"

#include <sys/queue.h>
#include <sys/types.h>

/* Per-process limits on the private bus. Listeners cannot fork, so everything that a compromised listener holds is
 * charged to one process, and it cannot starve the others. */

enum {
        BUS_PROCESSES_MAX = 1024, /* a domain with a channel can have its own listener */
        BUS_CONNECTIONS_MAX = 2, /* per process: one in use, one being torn down */
        BUS_SESSIONS_MAX = 512, /* per process; no listener serves more guests */
        BUS_UNREAD_MAX = 2048, /* unread replies per connection; above what listeners need */
        BUS_UNREAD_BYTES_MAX = 64 * 1024 * 1024, /* the same in bytes: lists are large */
};

typedef struct BusProcess BusProcess;

/* Zero-initialize. */
typedef struct BusProcesses {
        LIST_HEAD(, BusProcess) list;
        size_t n;
} BusProcesses;

/* Counts a connection of a process. NULL if over a limit or out of memory. */
BusProcess *bus_process_join(BusProcesses *all, pid_t pid);
void bus_process_leave(BusProcess *p);

/* Counts a session. False if over the limit. */
bool bus_process_open(BusProcess *p);
void bus_process_close(BusProcess *p, size_t n);

/* The sizes of the latest replies sent over one connection. Zero-initialize. */
typedef struct BusUnread {
        uint32_t sizes[BUS_UNREAD_MAX];
        size_t next;
} BusUnread;

void bus_unread_add(BusUnread *u, size_t size);

/* True if the newest n_queued replies are too many or too large. */
bool bus_unread_is_over(const BusUnread *u, uint64_t n_queued);

/* --- the server --- */

typedef struct BusServer BusServer;

/* Serves connections to fd, a listening AF_UNIX stream socket, and consumes fd. Peers must run as
 * root, as our own user, or in the group listen_gid. */
int bus_server_new(Guests *guests, int fd, gid_t listen_gid, BusServer **ret);

/* Closes all connections and aborts their sessions. */
BusServer *bus_server_free(BusServer *s);
DEFINE_CLEANUP(BusServer *, bus_server_free)
