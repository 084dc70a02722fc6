/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "connection-table.h"

/* The oldest silent seat of this address, if the address has as many as it may have. */
static Seat *silent_victim(const ConnectionTable *c, const Limits *limits, const Address *address) {
        Seat *s, *oldest = NULL;
        unsigned n = 0;

        TAILQ_FOREACH(s, &c->seats, seats)
                if (s->standing == STANDING_SILENT && address_equal(&s->address, address)) {
                        if (!oldest)
                                oldest = s;
                        n++;
                }
        return n >= limits->silent_per_address ? oldest : NULL;
}

unsigned connection_table_count(const ConnectionTable *c, const Address *address) {
        unsigned n = 0;
        Seat *s;

        TAILQ_FOREACH(s, &c->seats, seats)
                n += address_equal(&s->address, address);
        return n;
}

Seat *connection_table_oldest(const ConnectionTable *c, Standing standing) {
        Seat *s;

        TAILQ_FOREACH(s, &c->seats, seats)
                if (s->standing == standing)
                        return s;
        return NULL;
}

bool connection_table_admits(const ConnectionTable *c, const Limits *limits, const Address *address,
        bool silent, Seat **ret_victim) {
        Seat *victim = silent ? silent_victim(c, limits, address) : NULL;
        bool is_full = c->n >= limits->peers;

        for (Standing s = 0; is_full && s < STANDING_SERVED && !victim; s++)
                victim = connection_table_oldest(c, s);
        if (is_full && !victim)
                return false;
        *ret_victim = victim;
        return true;
}

void connection_table_add(ConnectionTable *c, Seat *s) {
        TAILQ_INSERT_TAIL(&c->seats, s, seats);
        c->n++;
}

void connection_table_remove(ConnectionTable *c, Seat *s) {
        TAILQ_REMOVE(&c->seats, s, seats);
        c->n--;
}
