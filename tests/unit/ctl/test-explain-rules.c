/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "explain-rules.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#define UUID "4dea22b3-1d52-d8f3-2516-782e98ab3fa0"

static const RuleDomain web1 = { "web1", "web1", UUID }, web2 = { "web2", "web2", NULL };

static GroupFile group(void) {
        static const char text[] =
                "[Group]\n# web1\nMembers=web10 \\\n  web1\nMembers=metadata:web\n"
                "Sources=key:web 10.1.2.128/25\nSources=2001:db8::/64 10.1.2.1 " UUID "\nActions=off on\n";
        GroupFile g;

        cr_assert_eq(group_file_parse("web", "web.conf", text, strlen(text), &g), 0);
        cr_assert_eq(g.error, 0);
        return g;
}

/* Compares the rules as "LINE TEXT;" and frees them. */
static void expect(Rules *all, const char *wanted) {
        char text[512] = "";

        for (size_t i = 0; i < all->n; i++)
                (void) snprintf(text + strlen(text), sizeof(text) - strlen(text), "%u %s;",
                        all->list[i].line, all->list[i].text);
        cr_expect_str_eq(text, wanted);
        rules_done(all);
}

Test(explain_rules, a_domain_is_found_by_name_uuid_or_label) {
        _cleanup_(group_file_done) GroupFile g = group();
        Rules all = {};

        rules_add_domain(&all, &g, &web1, true, false);
        expect(&all, "4 Members=web1;");
        rules_add_domain(&all, &g, &web1, true, true);
        expect(&all, "4 Members=web1;7 Sources=" UUID ";");
        rules_add_domain(&all, &g, &web2, true, true);
        expect(&all, "5 Members=metadata:web;");
        rules_add_domain(&all, &g, &web2, false, true);
        expect(&all, "");
        rules_add_actions(&all, &g, "reboot");
        expect(&all, "8 Actions=off on;");
}

Test(explain_rules, a_source_is_found_in_its_network) {
        static const char *const rows[][2] = { { "key:web", "6 Sources=key:web;" }, { "key:we", "" },
                { "10.1.2.200", "6 Sources=10.1.2.128/25;" }, { "10.1.2.127", "" },
                { "10.1.2.1", "7 Sources=10.1.2.1;" }, { "2001:db8::5", "7 Sources=2001:db8::/64;" },
                { "2001:db9::5", "" } };
        _cleanup_(group_file_done) GroupFile g = group();
        Rules all = {};

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                rules_add_source(&all, &g, rows[i][0]);
                expect(&all, rows[i][1]);
        }
}

Test(explain_rules, never_is_found_on_continued_lines_but_not_in_comments) {
        Rules all = {};

        rules_add_never(&all, "f",
                "[Policy]\n#Never=web1\nNever=web10 # web1\n Never = a \\\r\n \"web1\"\r\nweb1\n", &web1);
        expect(&all, "5 Never=web1;");
}
