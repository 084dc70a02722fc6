/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "callback-backoff.h"

enum { NOW = 5000000 };

static Address number(unsigned n) {
        return (Address){ .family = AF_INET, .bytes = { 10, 0, (uint8_t) (n >> 8), (uint8_t) n } };
}

Test(sources, avoids_a_guest_for_two_seconds_after_a_call_back_that_failed) {
        Address bad = number(1), good = number(2);
        Sources s = {};

        cr_expect(!sources_avoid(&s, &bad, NOW));
        sources_failed(&s, &bad, NOW);
        cr_expect(sources_avoid(&s, &bad, NOW));
        cr_expect(sources_avoid(&s, &bad, NOW + 1999999));
        cr_expect(!sources_avoid(&s, &bad, NOW + 2000000));
        cr_expect(!sources_avoid(&s, &good, NOW));
}

Test(sources, forget_the_oldest_failure) {
        Address first = number(0), second = number(1);
        Sources s = {};

        for (unsigned i = 0; i < SOURCES_MAX; i++) {
                Address a = number(i);

                sources_failed(&s, &a, NOW + i);
        }
        cr_expect(sources_avoid(&s, &first, NOW + SOURCES_MAX));
        for (unsigned i = SOURCES_MAX; i < SOURCES_MAX + 1; i++) {
                Address a = number(i);

                sources_failed(&s, &a, NOW + i);
        }
        cr_expect(!sources_avoid(&s, &first, NOW + SOURCES_MAX));
        cr_expect(sources_avoid(&s, &second, NOW + SOURCES_MAX));
}
