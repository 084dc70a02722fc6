/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Decides which connection must end for a newcomer when all seats are taken. Pure. */

#include "address.h"
#include "base.h"
#include "limits.h"

#include <sys/queue.h>

/* Why a seat is taken. Above a limit the smallest value leaves first, then the oldest seat. */
typedef enum EvictionPriority {
        PRIORITY_CLOSING, /* has its answer, and ought to close the connection */
        PRIORITY_IDLE, /* has not sent a complete packet */
        PRIORITY_HANDSHAKE, /* ought to answer us, or to accept our connection */
        PRIORITY_UNREAD, /* ought to read a long reply, which can only be a list */
        PRIORITY_BUSY, /* waits for the executor. Never has to leave */
} EvictionPriority;

typedef struct Slot {
        TAILQ_ENTRY(Slot) slots;
        Address address;
        EvictionPriority priority;
        void (*destroy)(struct Slot *s); /* ends the connection and gives up the seat */
} Slot;

typedef struct ConnectionTable {
        TAILQ_HEAD(SlotList, Slot) slots; /* the oldest first */
        unsigned n;
} ConnectionTable;

/* May a newcomer from this address have a seat? If *ret_victim is set, then after the victim's
 * end(). silent: the newcomer has not sent a packet. limits->idle_per_address bounds the silent
 * seats of one address, limits->peers all seats. */
bool connection_table_admits(const ConnectionTable *c, const Limits *limits, const Address *address,
        bool idle, Slot **ret_victim);

/* The number of seats of this address. */
unsigned connection_table_count(const ConnectionTable *c, const Address *address);

/* The oldest seat of this standing, or NULL. */
Slot *connection_table_oldest(const ConnectionTable *c, EvictionPriority priority);

/* Takes a seat without checking limits. The caller fills the other fields. */
void connection_table_add(ConnectionTable *c, Slot *s);
void connection_table_remove(ConnectionTable *c, Slot *s);
