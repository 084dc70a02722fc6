/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "connection-table.h"

static const ListenerLimits limits = { .connections = 6, .idle_per_address = 2 };

static Address number(uint8_t n) {
        return (Address){ .family = AF_INET, .bytes = { 192, 0, 2, n } };
}

typedef struct Guest {
        uint8_t address;
        EvictionPriority priority;
} Guest;

/* "-": admitted. "!": refused. A digit: this slot is evicted. */
static char ask(const Guest *guests, size_t n, uint8_t address, bool idle) {
        Slot slots[10] = {}, *victim = NULL;
        Address from = number(address);
        ConnectionTable c = {};

        TAILQ_INIT(&c.slots);
        for (size_t i = 0; i < n; i++) {
                slots[i].address = number(guests[i].address);
                slots[i].priority = guests[i].priority;
                connection_table_add(&c, slots + i);
        }
        if (!connection_table_admits(&c, &limits, &from, idle, &victim))
                return '!';
        return victim ? (char) ('0' + (victim - slots)) : '-';
}

Test(connection_table, admits_all_below_the_limits) {
        static const Guest guests[] = { { 1, PRIORITY_IDLE }, { 1, PRIORITY_HANDSHAKE },
                { 1, PRIORITY_BUSY }, { 1, PRIORITY_BUSY }, { 2, PRIORITY_IDLE } };

        cr_expect_eq(ask(NULL, 0, 1, true), '-');
        cr_expect_eq(ask(guests, ELEMENTSOF(guests), 1, true), '-');
        cr_expect_eq(ask(guests, ELEMENTSOF(guests), 3, false), '-');
}

Test(connection_table, evicts_the_oldest_idle_slot_of_an_address) {
        static const Guest guests[] = { { 2, PRIORITY_IDLE }, { 1, PRIORITY_BUSY }, { 1, PRIORITY_IDLE },
                { 1, PRIORITY_IDLE } };

        cr_expect_eq(ask(guests, ELEMENTSOF(guests), 1, true), '2');
        cr_expect_eq(ask(guests, ELEMENTSOF(guests), 2, true), '-');
        cr_expect_eq(ask(guests, ELEMENTSOF(guests), 1, false), '-');
}

Test(connection_table, evicts_the_lowest_priority_when_full) {
        static const struct {
                Guest guests[6];
                char answer;
        } rows[] = {
                { { { 1, PRIORITY_BUSY }, { 2, PRIORITY_UNREAD }, { 3, PRIORITY_HANDSHAKE },
                          { 4, PRIORITY_IDLE }, { 5, PRIORITY_IDLE }, { 6, PRIORITY_CLOSING } },
                        '5' },
                { { { 1, PRIORITY_BUSY }, { 2, PRIORITY_UNREAD }, { 3, PRIORITY_HANDSHAKE },
                          { 4, PRIORITY_IDLE }, { 5, PRIORITY_IDLE }, { 6, PRIORITY_BUSY } },
                        '3' },
                { { { 1, PRIORITY_BUSY }, { 2, PRIORITY_UNREAD }, { 3, PRIORITY_HANDSHAKE },
                          { 4, PRIORITY_HANDSHAKE }, { 5, PRIORITY_BUSY }, { 6, PRIORITY_BUSY } },
                        '2' },
                { { { 1, PRIORITY_BUSY }, { 2, PRIORITY_UNREAD }, { 3, PRIORITY_UNREAD },
                          { 4, PRIORITY_BUSY }, { 5, PRIORITY_BUSY }, { 6, PRIORITY_BUSY } },
                        '1' },
                { { { 1, PRIORITY_BUSY }, { 2, PRIORITY_BUSY }, { 3, PRIORITY_BUSY }, { 4, PRIORITY_BUSY },
                          { 5, PRIORITY_BUSY }, { 6, PRIORITY_BUSY } },
                        '!' },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                cr_expect_eq(ask(rows[i].guests, 6, 9, true), rows[i].answer, "row %zu", i);
                cr_expect_eq(ask(rows[i].guests, 6, 9, false), rows[i].answer, "row %zu", i);
        }
}

Test(connection_table, counts_removals) {
        Slot slots[2] = {};
        ConnectionTable c = {};

        TAILQ_INIT(&c.slots);
        connection_table_add(&c, slots);
        connection_table_add(&c, slots + 1);
        cr_expect_eq(connection_table_oldest(&c, PRIORITY_CLOSING), slots);
        cr_expect_null(connection_table_oldest(&c, PRIORITY_IDLE));
        connection_table_remove(&c, slots);
        cr_expect_eq(c.n, 1);
        cr_expect_eq(connection_table_oldest(&c, PRIORITY_CLOSING), slots + 1);
        connection_table_remove(&c, slots + 1);
        cr_expect_eq(c.n, 0);
}

Test(connection_table, counts_the_slots_of_an_address) {
        Slot slots[3] = { { .address = number(1) }, { .address = number(2), .priority = PRIORITY_BUSY },
                { .address = number(1), .priority = PRIORITY_UNREAD } };
        Address one = number(1), two = number(2), absent = number(3);
        ConnectionTable c = {};

        TAILQ_INIT(&c.slots);
        for (size_t i = 0; i < ELEMENTSOF(slots); i++)
                connection_table_add(&c, slots + i);
        cr_expect_eq(connection_table_count(&c, &one), 2);
        cr_expect_eq(connection_table_count(&c, &two), 1);
        cr_expect_eq(connection_table_count(&c, &absent), 0);
}
