/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "conf/corosync-conf.h"

Test(corosync_conf, reads_the_nodes_of_corosync) {
        static const char text[] =
                "# made by pcs\n"
                "totem {\n    version: 2\n    interface {\n        nodeid: 77\n    }\n}\n"
                "\n"
                "nodelist {\n"
                "    node {\n        ring0_addr: 10.0.0.1\n        name: kvm1\n        nodeid: 1\n    }\n"
                "\tnode{\n\tnodeid:3\n\tring0_addr: kvm3\r\n\t}\n"
                "}\n"
                "quorum {\n provider: corosync_votequorum\n}";
        Nodes c = {};
        unsigned line;

        cr_assert_null(nodes_parse(text, &c, NULL, &line));
        cr_assert_eq(c.n, 2);
        cr_expect_eq(c.list[0].id, 1);
        cr_expect_str_eq(c.list[0].name, "kvm1");
        cr_expect_eq(c.list[1].id, 3);
        cr_expect_str_eq(c.list[1].name, "kvm3");
}

Test(corosync_conf, errors_name_the_line) {
        static const struct {
                const char *text, *why;
                unsigned line;
        } rows[] = {
                { "nodelist {\n node {\n name: a\n }\n}\n", "this node has no nodeid; give it one", 4 },
                { "nodelist {\n node {\n nodeid: x\n }\n}\n", "nodeid must be a positive number", 3 },
                { "nodelist {\n node {\n nodeid: 1\n }\n node {\n nodeid: 1\n }\n}\n",
                        "another node has the same nodeid", 7 },
                { "nodelist {\n node {\n nodeid: 1\n }\n", "a } is missing at the end", 5 },
                { "nodelist {\n host {\n nodeid: 1\n }\n}\n",
                        "this key is outside of a node section; write each node as node { ... }", 3 },
                { "}\n", "unmatched }", 1 },
                { "totem {\n version\n}\n", "this line has no colon", 2 },
                { "a{\na{\na{\na{\na{\na{\na{\na{\na{\n", "sections are nested too deeply", 9 },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Nodes c = {};
                unsigned line = 0;
                const char *why = nodes_parse(rows[i].text, &c, NULL, &line);

                cr_assert_not_null(why, "row %zu", i);
                cr_expect_str_eq(why, rows[i].why, "row %zu", i);
                cr_expect_eq(line, rows[i].line, "row %zu: line %u", i, line);
        }
}

Test(corosync_conf, accepts_the_forms_that_corosync_accepts) {
        static const char text[] =
                "nodelist : {\n"
                "\xa0node: {\n name : kvm1\n nodeid: +01\n extra {\n}\n ring1_addr: fd00::1\n}\n"
                " node {\n ring0_addr: 192.0.2.2\n}\n}\n"
                "totem {\n keyfile: /etc/my key\n clear_node_high_bit: yes\n}\n";
        CorosyncKey key = {};
        Nodes c = {};
        unsigned line;

        cr_assert_null(nodes_parse(text, &c, &key, &line));
        cr_expect_str_eq(key.file, "/etc/my key");
        cr_expect(nodes_find(&c, "kvm1") == 1 && nodes_find(&c, "fd00::1") == 1 &&
                  nodes_find(&c, "1") == 1 && nodes_find(&c, "node 1") == 1);
        cr_expect_eq(nodes_find(&c, "192.0.2.2"), 0x40000202);
        cr_expect(nodes_find(&c, "") == 0 && nodes_find(&c, "kvm") == 0 && nodes_find(&c, "2") == 0);
}

Test(corosync_conf, a_byte_order_mark_crlf_and_trailing_blanks_change_nothing) {
        Nodes c = {};
        unsigned line = 0;

        cr_assert_null(
                nodes_parse("\ufeffnodelist { \r\n node {\r\n name: kvm1 \t\r\n nodeid: 1 \r\n } \r\n}\r\n",
                        &c, NULL, &line));
        cr_assert_eq(c.n, 1);
        cr_expect_str_eq(c.list[0].name, "kvm1");
}

#define NODE(id, name) "node {\nnodeid: " #id "\nname: " name "\n}\n"
#define PAIR(a, b)     "nodelist {\n" NODE(1, a) NODE(2, b) "}\n"
#define QUORUM(line)   "quorum {\n" line "\n}\n"
#define VOTEQUORUM     QUORUM("provider: corosync_votequorum")
#define LONG_NAME      "123456789-123456789-123456789-123456789-123456789-123456789-123"

Test(corosync_conf, what_only_corosync_can_work_with_loads_with_an_objection) {
        static const struct {
                const char *text, *objection;
        } rows[] = {
                { PAIR("a", "b") VOTEQUORUM },
                { PAIR("a", "b") "quorum.provider: corosync_votequorum\n" },
                { PAIR("2", "1") VOTEQUORUM },
                { PAIR("a", "b"), "quorum provider" },
                { PAIR("a", "b") QUORUM("two_node: 1"), "quorum provider" },
                { PAIR("a", "b") QUORUM("#provider: corosync_votequorum"), "quorum provider" },
                { PAIR("a", "b") QUORUM("provider: corosync_ykd"), "quorum provider" },
                { PAIR("a", "b") QUORUM("device {\nprovider: corosync_votequorum\n}"), "quorum provider" },
                { PAIR("a", "a") VOTEQUORUM, "told apart" },
                { PAIR(LONG_NAME "a", LONG_NAME "b") VOTEQUORUM, "told apart" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                Nodes c = {};

                cr_assert_null(nodes_parse(rows[i].text, &c, NULL, &(unsigned){ 0 }), "row %zu", i);
                cr_expect(rows[i].objection ? c.objection && strstr(c.objection, rows[i].objection)
                                            : !c.objection,
                        "row %zu: %s", i, c.objection ?: "none");
        }
}
