/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <string.h>

#include "basic/http.h"

Test(http, escapes_reserved_characters) {
        static const struct {
                const char *text, *escaped;
        } rows[] = {
                { "", "" },
                { "Web-1_a.b~c", "Web-1_a.b~c" },
                { "a b", "a%20b" },
                { "a&b=c%+#?/;", "a%26b%3Dc%25%2B%23%3F%2F%3B" },
                { "\xc3\xa4\x01", "%C3%A4%01" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char got[64];

                cr_expect(http_escape(rows[i].text, got, sizeof(got)));
                cr_expect_str_eq(got, rows[i].escaped);
        }
}

Test(http, escaping_never_truncates) {
        for (size_t size = 0; size < 16; size++) {
                char got[16] = "";

                cr_expect_eq(http_escape("a b c", got, size), size >= 10, "%zu", size);
        }
}
