/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "conf/system-uuid.h"

#define UUID "00112233-4455-6677-8899-aabbccddeeff"

Test(system_uuid, matches_in_three_byte_orders_and_either_case) {
        cr_expect(system_uuid_matches(UUID, "00112233-4455-6677-8899-AABBCCDDEEFF"));
        cr_expect(system_uuid_matches(UUID, "33221100-5544-7766-8899-aabbccddeeff"));
        cr_expect(system_uuid_matches(UUID, "ffeeddcc-bbaa-9988-7766-554433221100"));
        cr_expect_not(system_uuid_matches(UUID, "00112233-4455-6677-8899-aabbccddeefe"));
        cr_expect_not(system_uuid_matches(UUID, "11002233-4455-6677-8899-aabbccddeeff"));
}

Test(system_uuid, a_placeholder_or_other_text_matches_nothing) {
        static const char *const texts[] = { "", "Not Settable", (UUID "0"),
                "00000000-0000-0000-0000-000000000000", "FFFFFFFF-FFFF-FFFF-FFFF-FFFFFFFFFFFF",
                "03000200-0400-0500-0006-000700080009", "00020003-0004-0005-0006-000700080009" };

        for (size_t i = 0; i < ELEMENTSOF(texts); i++)
                cr_expect_not(system_uuid_matches(texts[i], texts[i]), "%s", texts[i]);
}
