/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "callback-backoff.h"

/* Returns the index of this address, or else of the oldest failure. */
static size_t find(const CallbackBackoff *s, const Address *address) {
        size_t oldest = 0;

        for (size_t i = 0; i < CALLBACK_BACKOFF_MAX; i++) {
                if (address_equal(&s->table[i].address, address))
                        return i;
                if (s->table[i].failed_until_usec < s->table[oldest].failed_until_usec)
                        oldest = i;
        }
        return oldest;
}

bool callback_backoff_active(const CallbackBackoff *s, const Address *address, uint64_t now_usec) {
        const BackoffEntry *source = s->table + find(s, address);

        return address_equal(&source->address, address) && now_usec < source->failed_until_usec;
}

void callback_backoff_add(CallbackBackoff *s, const Address *address, uint64_t now_usec) {
        s->table[find(s, address)] = (BackoffEntry){ *address, now_usec + CALLBACK_BACKOFF_USEC };
}
