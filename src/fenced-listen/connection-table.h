/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Tracks connection slots, and selects the connection to evict when a limit is reached. No I/O. */

#include "address.h"
#include "listener-limits.h"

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
bool connection_table_admits(const ConnectionTable *table, const ListenerLimits *limits,
        const Address *address, bool idle, Slot **ret_victim);

unsigned connection_table_count(const ConnectionTable *table, const Address *address);

/* The oldest slot of this priority, or NULL. */
Slot *connection_table_oldest(const ConnectionTable *table, EvictionPriority priority);

/* Adds a slot without checking limits. The caller fills in the other fields. */
void connection_table_add(ConnectionTable *table, Slot *s);
void connection_table_remove(ConnectionTable *table, Slot *s);

/* Delays callbacks to addresses whose last callback failed. No I/O; the caller passes CLOCK_MONOTONIC in usec. */

enum { CALLBACK_BACKOFF_MAX = 256 }; /* a new entry replaces the oldest failure */

#define CALLBACK_BACKOFF_USEC (2 * USEC_PER_SEC) /* from a failed callback to the next attempt */

typedef struct BackoffEntry {
        Address address;
        uint64_t failed_until_usec;
} BackoffEntry;

typedef struct CallbackBackoff {
        BackoffEntry table[CALLBACK_BACKOFF_MAX]; /* zeroed is empty */
} CallbackBackoff;

/* True when this address must not be called back yet. */
bool callback_backoff_active(const CallbackBackoff *backoff, const Address *address, uint64_t now_usec);

/* Records a failed callback. */
void callback_backoff_add(CallbackBackoff *backoff, const Address *address, uint64_t now_usec);
