/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "conf/system-uuid.h"

#include "protocol/wire.h"

#include <ctype.h>

enum { N_BYTES = 16 };

/* As written, with the first three fields little-endian as in SMBIOS, and reversed as in IPMI. */
static const uint8_t byte_orders[][N_BYTES] = {
        { 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15 },
        { 3, 2, 1, 0, 5, 4, 7, 6, 8, 9, 10, 11, 12, 13, 14, 15 },
        { 15, 14, 13, 12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1, 0 },
};

static const char *const placeholders[] = {
        "00000000-0000-0000-0000-000000000000",
        "ffffffff-ffff-ffff-ffff-ffffffffffff",
        "03000200-0400-0500-0006-000700080009",
};

static void take_digits(const char *uuid, char ret[static 2 * N_BYTES]) {
        for (; *uuid; uuid++)
                if (*uuid != '-')
                        *ret++ = (char) tolower((unsigned char) *uuid);
}

static bool is_same_in_any_order(const char *a, const char *b) {
        char digits_a[2 * N_BYTES], digits_b[2 * N_BYTES], reordered[2 * N_BYTES];

        take_digits(a, digits_a);
        take_digits(b, digits_b);
        for (size_t order = 0; order < ELEMENTSOF(byte_orders); order++) {
                for (size_t i = 0; i < N_BYTES; i++)
                        memcpy(reordered + 2 * i, digits_b + 2 * byte_orders[order][i], 2);
                if (memcmp(digits_a, reordered, sizeof(reordered)) == 0)
                        return true;
        }
        return false;
}

bool system_uuid_is_usable(const char *uuid) {
        if (!wire_is_uuid(uuid))
                return false;
        for (size_t i = 0; i < ELEMENTSOF(placeholders); i++)
                if (is_same_in_any_order(uuid, placeholders[i]))
                        return false;
        return true;
}

bool system_uuid_matches(const char *a, const char *b) {
        return system_uuid_is_usable(a) && system_uuid_is_usable(b) && is_same_in_any_order(a, b);
}
