/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <string.h>

#include "import/legacy-tree.h"

static int read_text(const char *text, LegacyConf *ret, ConfError *ret_error) {
        return legacy_conf_read("old", text, strlen(text), ret, ret_error);
}

/* The value at a path of blocks, or NULL. */
static const char *value_at(const LegacyConf *c, const char *outer, const char *inner, const char *name) {
        const LegacyNode *block = legacy_conf_find_block(c, legacy_top(c), outer);

        if (inner)
                block = legacy_conf_find_block(c, block, inner);
        const LegacyNode *setting = legacy_conf_find(c, block, name);
        return setting ? setting->value : NULL;
}

Test(legacy_conf, reads_what_fence_virtd_reads) {
        _cleanup_(legacy_conf_done) LegacyConf c = {};
        ConfError error = {};

        cr_assert_eq(read_text("# first # line\n"
                               "a { x=\"1\";x = \"2\" ; #x = \"3\";\n"
                               " empty { } a#b = \"#;{}\"; b = \"of b\" { Y = \"4\"; } } top = \"5\";",
                             &c, &error),
                0, "%s", error.message);
        cr_expect_str_eq(value_at(&c, "a", NULL, "x"), "2");
        cr_expect_str_eq(value_at(&c, "a", NULL, "a#b"), "#;{}");
        cr_expect_str_eq(value_at(&c, "A", "B", "y"), "4");
        cr_expect_str_eq(
                legacy_conf_find_block(&c, legacy_conf_find_block(&c, legacy_top(&c), "a"), "b")->value,
                "of b");
        cr_expect_eq(legacy_conf_find(&c, legacy_top(&c), "top")->line, 3);
        cr_expect_null(value_at(&c, "a", "empty", "x"));
        cr_expect_null(value_at(&c, "missing", NULL, "top"));
}

Test(legacy_conf, a_setting_does_not_hide_a_block_of_its_name) {
        _cleanup_(legacy_conf_done) LegacyConf c = {};
        ConfError error;

        cr_assert_eq(read_text("tcp { port = \"1\"; } tcp = \"x\";", &c, &error), 0);
        cr_expect_str_eq(value_at(&c, "tcp", NULL, "port"), "1");
}

Test(legacy_conf, reports_the_line_of_an_error) {
        static const struct {
                const char *text;
                unsigned line;
        } table[] = {
                { "a {\n b = 1;\n}", 2 },
                { "a {\n b = \"1\"\n}", 2 },
                { "a {\n b = \"1;\n c = \"2\";\n}", 2 },
                { "a {\n b \"1\";\n}", 2 },
                { "a {\n b = \"\x01\";\n}", 2 },
                { "a {\n b = \"\xff\";\n}", 2 },
                { "\n\na {\n b = \"1\";\n", 3 },
                { "a { }\n}", 2 },
                { "a\n", 1 },
                { "a =\n", 1 },
                { "\"a\" = \"b\";", 1 },
                { "fence_xvmd -L br0", 1 },
                { "fence_xvmd -I", 1 },
                { "fence_xvmd -Z", 1 },
                { "<cluster>\n<fence_xvmd>\n</cluster>", 3 },
                { "<domain/>", 1 },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(legacy_conf_done) LegacyConf c = {};
                ConfError error = {};

                cr_expect_eq(read_text(table[i].text, &c, &error), -EBADMSG, "%s", table[i].text);
                cr_expect_eq(
                        error.line, table[i].line, "%s: %u: %s", table[i].text, error.line, error.message);
                cr_expect_null(c.nodes);
        }
}

Test(legacy_conf, reads_the_options_of_fence_xvmd_as_getopt_does) {
        static const char *const commands[] = {
                "fence_xvmd -L -X -I br0 -p 1230",
                "/sbin/fence_xvmd -LXIbr0 -p1230\n",
                " fence_xvmd\t-p 1230 -LI br0",
        };

        for (size_t i = 0; i < ELEMENTSOF(commands); i++) {
                _cleanup_(legacy_conf_done) LegacyConf c = {};
                ConfError error = {};

                cr_assert_eq(read_text(commands[i], &c, &error), 0, "%s: %s", commands[i], error.message);
                cr_expect_str_eq(value_at(&c, "listeners", "multicast", "interface"), "br0");
                cr_expect_str_eq(value_at(&c, "listeners", "multicast", "port"), "1230");
                cr_expect_str_eq(value_at(&c, "fence_virtd", NULL, "backend"), "libvirt");
        }
}
