/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Limits for each process on the private bus. Strangers may take over a listener. Listeners cannot
 * fork, so all that such a listener holds belongs to one process, and others still find room. */

#include "base.h"

#include <sys/queue.h>
#include <sys/types.h>

enum {
        BUS_PROCESSES_MAX = 1024, /* a domain with a channel can have a listener of its own */
        BUS_CONNECTIONS_MAX = 2, /* of one process: one in use, and one that breaks */
        BUS_SESSIONS_MAX = 512, /* of one process; a listener serves no more guests */
        BUS_UNREAD_MAX = 2048, /* unread answers on one connection; more than listeners ask */
        BUS_UNREAD_BYTES_MAX = 64 * 1024 * 1024, /* the same in bytes: lists are large */
};

typedef struct BusProcess BusProcess;

/* Begins as zero. */
typedef struct BusProcesses {
        LIST_HEAD(, BusProcess) list;
        size_t n;
} BusProcesses;

/* Counts one more connection of a process. NULL when that is too much, or when memory is out. */
BusProcess *bus_process_join(BusProcesses *all, pid_t pid);
void bus_process_leave(BusProcess *p);

/* Counts one more conversation. Returns false when that is too much. */
bool bus_process_open(BusProcess *p);
void bus_process_close(BusProcess *p, size_t n);

/* The sizes of the answers that were sent over one connection. Begins as zero. Pure. */
typedef struct BusUnread {
        uint32_t sizes[BUS_UNREAD_MAX];
        size_t next;
} BusUnread;

void bus_unread_add(BusUnread *u, size_t size);

/* True when the newest n_queued answers are too many, or too large. */
bool bus_unread_is_over(const BusUnread *u, uint64_t n_queued);
