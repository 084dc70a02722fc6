/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "connection-table.h"

/* Returns the oldest idle slot of this address if the address has reached its limit, else NULL. */
static Slot *idle_victim(const ConnectionTable *c, const Limits *limits, const Address *address) {
        Slot *s, *oldest = NULL;
        unsigned n = 0;

        TAILQ_FOREACH(s, &c->slots, slots)
                if (s->priority == PRIORITY_IDLE && address_equal(&s->address, address)) {
                        if (!oldest)
                                oldest = s;
                        n++;
                }
        return n >= limits->idle_per_address ? oldest : NULL;
}

unsigned connection_table_count(const ConnectionTable *c, const Address *address) {
        unsigned n = 0;
        Slot *s;

        TAILQ_FOREACH(s, &c->slots, slots)
                n += address_equal(&s->address, address);
        return n;
}

Slot *connection_table_oldest(const ConnectionTable *c, EvictionPriority priority) {
        Slot *s;

        TAILQ_FOREACH(s, &c->slots, slots)
                if (s->priority == priority)
                        return s;
        return NULL;
}

bool connection_table_admits(const ConnectionTable *c, const Limits *limits, const Address *address,
        bool idle, Slot **ret_victim) {
        Slot *victim = idle ? idle_victim(c, limits, address) : NULL;
        bool is_full = c->n >= limits->connections;

        for (EvictionPriority s = 0; is_full && s < PRIORITY_BUSY && !victim; s++)
                victim = connection_table_oldest(c, s);
        if (is_full && !victim)
                return false;
        *ret_victim = victim;
        return true;
}

void connection_table_add(ConnectionTable *c, Slot *s) {
        TAILQ_INSERT_TAIL(&c->slots, s, slots);
        c->n++;
}

void connection_table_remove(ConnectionTable *c, Slot *s) {
        TAILQ_REMOVE(&c->slots, s, slots);
        c->n--;
}
