/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "connection-table.h"

/* Returns the oldest idle slot of this address if the address has reached its limit, else NULL. */
static Slot *idle_victim(
        const ConnectionTable *table, const ListenerLimits *limits, const Address *address) {
        Slot *s, *oldest = NULL;
        unsigned n = 0;

        TAILQ_FOREACH(s, &table->slots, slots)
                if (s->priority == PRIORITY_IDLE && address_equal(&s->address, address)) {
                        if (!oldest)
                                oldest = s;
                        n++;
                }
        return n >= limits->idle_per_address ? oldest : NULL;
}

unsigned connection_table_count(const ConnectionTable *table, const Address *address) {
        unsigned n = 0;
        Slot *s;

        TAILQ_FOREACH(s, &table->slots, slots)
                n += address_equal(&s->address, address);
        return n;
}

Slot *connection_table_oldest(const ConnectionTable *table, EvictionPriority priority) {
        Slot *s;

        TAILQ_FOREACH(s, &table->slots, slots)
                if (s->priority == priority)
                        return s;
        return NULL;
}

bool connection_table_admits(const ConnectionTable *table, const ListenerLimits *limits,
        const Address *address, bool idle, Slot **ret_victim) {
        Slot *victim = idle ? idle_victim(table, limits, address) : NULL;
        bool is_full = table->n >= limits->connections;

        for (EvictionPriority priority = 0; is_full && priority < PRIORITY_BUSY && !victim; priority++)
                victim = connection_table_oldest(table, priority);
        if (is_full && !victim)
                return false;
        *ret_victim = victim;
        return true;
}

void connection_table_add(ConnectionTable *table, Slot *s) {
        TAILQ_INSERT_TAIL(&table->slots, s, slots);
        table->n++;
}

void connection_table_remove(ConnectionTable *table, Slot *s) {
        TAILQ_REMOVE(&table->slots, s, slots);
        table->n--;
}

/* --- back-off --- */

/* Returns the index of this address, or else of the oldest failure. */
static size_t find_entry(const CallbackBackoff *backoff, const Address *address) {
        size_t oldest = 0;

        for (size_t i = 0; i < CALLBACK_BACKOFF_MAX; i++) {
                if (address_equal(&backoff->table[i].address, address))
                        return i;
                if (backoff->table[i].failed_until_usec < backoff->table[oldest].failed_until_usec)
                        oldest = i;
        }
        return oldest;
}

bool callback_backoff_active(const CallbackBackoff *backoff, const Address *address, uint64_t now_usec) {
        const BackoffEntry *source = backoff->table + find_entry(backoff, address);

        return address_equal(&source->address, address) && now_usec < source->failed_until_usec;
}

void callback_backoff_add(CallbackBackoff *backoff, const Address *address, uint64_t now_usec) {
        backoff->table[find_entry(backoff, address)] =
                (BackoffEntry){ *address, now_usec + CALLBACK_BACKOFF_USEC };
}
