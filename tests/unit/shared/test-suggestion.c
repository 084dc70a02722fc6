/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "conf/suggestion.h"

Test(suggestion, finds_what_was_meant) {
        static const char *const names[] = { "web1", "web2", "db1", "database-server" };
        static const struct {
                const char *written, *meant;
        } table[] = {
                { "web2", "web2" },
                { "wbe2", "web2" }, /* two letters exchanged */
                { "wb1", "web1" }, /* one left out */
                { "web11", "web1" }, /* one too many */
                { "wed1", "web1" }, /* another one */
                { "DB1", "db1" },
                { "database_servr", "database-server" },
                { "mail", "" },
                { "", "" },
                { "web1-is-not-the-beginning-of-this", "" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Suggestion g = {};

                for (size_t k = 0; k < ELEMENTSOF(names); k++)
                        suggestion_consider(&g, table[i].written, names[k]);
                cr_expect_str_eq(g.name, table[i].meant, "%s", table[i].written);
        }
}

Test(suggestion, ignores_what_is_too_long) {
        char name[SUGGESTION_SIZE + 1] = "";
        Suggestion g = {};

        for (size_t i = 0; i < SUGGESTION_SIZE; i++)
                name[i] = 'a';
        suggestion_consider(&g, name, name);
        cr_expect_str_eq(g.name, "");
        name[SUGGESTION_SIZE - 1] = '\0';
        suggestion_consider(&g, name, name);
        cr_expect_str_eq(g.name, name);
}
