/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "connection-table.h"

enum { NOW = 5000000 };

static Address number(unsigned n) {
        return (Address){ .family = AF_INET, .bytes = { 10, 0, (uint8_t) (n >> 8), (uint8_t) n } };
}

Test(callback_backoff, lasts_two_seconds_after_a_failed_callback) {
        Address bad = number(1), good = number(2);
        CallbackBackoff s = {};

        cr_expect(!callback_backoff_active(&s, &bad, NOW));
        callback_backoff_add(&s, &bad, NOW);
        cr_expect(callback_backoff_active(&s, &bad, NOW));
        cr_expect(callback_backoff_active(&s, &bad, NOW + 1999999));
        cr_expect(!callback_backoff_active(&s, &bad, NOW + 2000000));
        cr_expect(!callback_backoff_active(&s, &good, NOW));
}

Test(callback_backoff, evicts_the_oldest_failure) {
        Address first = number(0), second = number(1);
        CallbackBackoff s = {};

        for (unsigned i = 0; i < CALLBACK_BACKOFF_MAX; i++) {
                Address a = number(i);

                callback_backoff_add(&s, &a, NOW + i);
        }
        cr_expect(callback_backoff_active(&s, &first, NOW + CALLBACK_BACKOFF_MAX));
        for (unsigned i = CALLBACK_BACKOFF_MAX; i < CALLBACK_BACKOFF_MAX + 1; i++) {
                Address a = number(i);

                callback_backoff_add(&s, &a, NOW + i);
        }
        cr_expect(!callback_backoff_active(&s, &first, NOW + CALLBACK_BACKOFF_MAX));
        cr_expect(callback_backoff_active(&s, &second, NOW + CALLBACK_BACKOFF_MAX));
}
