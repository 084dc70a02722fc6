/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "callback-backoff.h"

/* The index of this address, or else of the oldest failure. */
static size_t find(const Sources *s, const Address *address) {
        size_t oldest = 0;

        for (size_t i = 0; i < SOURCES_MAX; i++) {
                if (address_equal(&s->table[i].address, address))
                        return i;
                if (s->table[i].failed_until_usec < s->table[oldest].failed_until_usec)
                        oldest = i;
        }
        return oldest;
}

bool sources_avoid(const Sources *s, const Address *address, uint64_t now_usec) {
        const Source *source = s->table + find(s, address);

        return address_equal(&source->address, address) && now_usec < source->failed_until_usec;
}

void sources_failed(Sources *s, const Address *address, uint64_t now_usec) {
        s->table[find(s, address)] = (Source){ *address, now_usec + SOURCE_FAILED_USEC };
}
