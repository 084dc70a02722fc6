/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Tracks connection slots, and selects the connection to evict when a limit is reached. No I/O. */

#include "address.h"
#include "base.h"
#include "limits.h"

#include <sys/queue.h>

/* The lowest priority is evicted first, and within a priority the oldest slot. */
typedef enum EvictionPriority {
        PRIORITY_CLOSING, /* has its reply and should close the connection */
        PRIORITY_IDLE, /* has not sent a complete packet */
        PRIORITY_HANDSHAKE, /* should respond to us or accept our callback */
        PRIORITY_UNREAD, /* should read a long reply, which can only be a list */
        PRIORITY_BUSY, /* waits for the executor; never evicted */
} EvictionPriority;

typedef struct Slot {
        TAILQ_ENTRY(Slot) slots;
        Address address;
        EvictionPriority priority;
        void (*destroy)(struct Slot *s); /* closes the connection and releases the slot */
} Slot;

typedef struct ConnectionTable {
        TAILQ_HEAD(SlotList, Slot) slots; /* the oldest first */
        unsigned n;
} ConnectionTable;

/* True if a new connection from this address may take a slot. If *ret_victim is set, destroy it first. idle: the
 * connection has not sent a packet. Enforces limits->idle_per_address and limits->connections. */
bool connection_table_admits(const ConnectionTable *c, const Limits *limits, const Address *address,
        bool idle, Slot **ret_victim);

unsigned connection_table_count(const ConnectionTable *c, const Address *address);

/* The oldest slot of this priority, or NULL. */
Slot *connection_table_oldest(const ConnectionTable *c, EvictionPriority priority);

/* Adds a slot without checking limits. The caller fills in the other fields. */
void connection_table_add(ConnectionTable *c, Slot *s);
void connection_table_remove(ConnectionTable *c, Slot *s);
