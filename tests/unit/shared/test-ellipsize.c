/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/ellipsize.h"

#include <criterion/criterion.h>

Test(ellipsize, text_that_does_not_fit_keeps_both_ends) {
        static const struct {
                const char *text, *expected;
        } table[] = {
                { "", "" },
                { "100% %s", "100% %s" },
                { "0123456789abcde", "0123456789abcde" },
                { "0123456789abcdef", "012345...abcdef" },
                { "Start failed: a long path: denied", "Start ...denied" },
                { "01234\xc3\xa9----------abcdef", "01234...abcdef" },
                { "012345----------\xe2\x82\xac"
                  "cdef",
                        "012345...cdef" },
                { "\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80", "..." },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                char buffer[16];

                ellipsize(buffer, sizeof(buffer), "%s", table[i].text);
                cr_expect_str_eq(buffer, table[i].expected, "row %zu: %s", i, buffer);
        }
}
