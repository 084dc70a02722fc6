/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "scratch.h"
#include "setup/group-edit.h"
#include "util/host-map.h"

#define UUID "6ee9d9e2-43a5-4e8c-a0f6-f4f9bd2e3a11"
#define HEAD "[Group]\n"

static GroupFile parse(const char *text) {
        GroupFile g = {};

        cr_assert_eq(group_file_parse("web", "web.conf", text, strlen(text), &g), 0);
        cr_assert_eq(g.error, 0, "%s: %s", text, g.why.message);
        return g;
}

Test(group_file, words_have_their_lines_and_positions) {
        _cleanup_(group_file_done) GroupFile g = parse(
                "\357\273\277# Members=x\r\n[Group] # a=b\r\nMembers = Members, \"my vm\" # b \\\r\n# b\r\n  b\r\n"
                "Sources=key:b\r\nNodes=\"my vm=n1\" a=b=n2\r\nMembers=\\\r\n = " UUID);
        static const struct {
                const char *text, *written;
                unsigned line;
        } expected[] = { { "Members", "Members, ", 3 }, { "my vm", "\"my vm\" #", 3 },
                { "b", "b\r\nSources", 5 }, { "=", "= 6e", 9 }, { UUID, UUID, 9 } };

        cr_assert_eq(g.words[GROUP_MEMBERS].n, ELEMENTSOF(expected));
        for (size_t i = 0; i < ELEMENTSOF(expected); i++) {
                const ConfWord *word = &g.words[GROUP_MEMBERS].list[i];

                cr_expect_str_eq(word->text, expected[i].text);
                cr_expect_eq(word->line, expected[i].line, "%s", word->text);
                cr_expect_arr_eq(g.text + word->start, expected[i].written, strlen(expected[i].written));
        }
        cr_expect_eq(g.words[GROUP_SOURCES].list[0].line, 6);
        cr_expect_str_eq(group_file_node(&g, identity_of_word("my vm")), "n1");
        cr_expect_str_eq(group_file_node(&g, identity_of_word("a=b")), "n2");
        cr_expect_null(group_file_node(&g, identity_of_word("a")));
}

Test(group_file, a_uuid_is_never_a_name) {
        cr_expect(group_word_is_domain("6EE9D9E2-43A5-4E8C-A0F6-F4F9BD2E3A11", (Identity){ .uuid = UUID }));
        cr_expect(group_word_is_domain(
                "6ee9d9e243a54e8ca0f6f4f9bd2e3a11", (Identity){ .name = "web1", .uuid = UUID }));
        cr_expect_not(group_word_is_domain(UUID, (Identity){ .name = UUID }));
        cr_expect_not(group_word_is_domain("Web1", (Identity){ .name = "web1", .uuid = UUID }));
}

Test(group_file, a_label_denotes_itself_but_no_domain_of_that_name) {
        cr_expect(group_word_is_domain("metadata:web", identity_of_word("metadata:web")));
        cr_expect_not(group_word_is_domain("metadata:web", identity_of_word("metadata:db")));
        cr_expect_not(
                group_word_is_domain("metadata:web", (Identity){ .name = "metadata:web", .uuid = UUID }));
}

Test(group_file, keys_are_those_that_the_executor_reads) {
        static const struct {
                const char *text, *key;
                bool found;
        } rows[] = {
                { HEAD "Sources=key:a,key:b", "a", true },
                { HEAD "Sources=key:a,b", "a", false },
                { HEAD "Sources=key:a,b", "a,b", true },
                { HEAD "Sources=\"key:a b\"", "a b", true },
                { HEAD "Sources=0.0.0.0/0 " UUID, "a", false },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_(group_file_done) GroupFile g = parse(rows[i].text);

                cr_expect_eq(!!group_file_key_source(&g, rows[i].key), rows[i].found, "row %zu", i);
        }
}

Test(group_edit, an_invalid_word_can_be_removed) {
        _cleanup_(group_file_done) GroupFile g = parse(HEAD "Members=a metadata:\nSources=nonsense\n");
        const ConfWord *word = group_file_member(&g, identity_of_word("metadata:"));

        cr_assert(word);
        cr_expect_eq(group_edit_remove(&g, GROUP_MEMBERS, word), 0);
        cr_expect_str_eq(g.text, HEAD "Members=a\nSources=nonsense\n");
}

Test(group_edit, a_word_that_the_executor_would_split_is_refused) {
        _cleanup_(group_file_done) GroupFile g = parse(HEAD "Members=a\n");

        cr_expect_eq(group_edit_append(&g, GROUP_MEMBERS, "metadata:b c"), -EINVAL);
}

Test(group_file, a_bad_file_is_listed_with_its_error, .init = scratch_set_up, .fini = scratch_tear_down) {
        _cleanup_(group_files_done) GroupFiles all = {};

        scratch_write_text("a.conf", HEAD "Members=a\nMember=b\n");
        scratch_write_text("b.conf", HEAD "Members=b\n");
        scratch_mkdir("c.conf");
        cr_assert_eq(group_files_load(scratch, &all), 0);
        cr_assert_eq(all.n, 3);
        cr_expect_eq(all.list[0].why.line, 3);
        cr_expect_eq(all.list[0].words[GROUP_MEMBERS].n, 0);
        cr_expect_eq(group_files_find(&all, "b")->error, 0);
        cr_expect_eq(all.list[2].error, -EISDIR);
}

#define LONG \
        "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"

Test(group_edit, appending_keeps_the_rest_of_the_file) {
        static const struct {
                const char *before;
                GroupKey key;
                const char *word, *after;
        } table[] = {
                { "", GROUP_MEMBERS, "x", HEAD "Members=x\n" },
                { "# [Group]", GROUP_MEMBERS, "x", "# [Group]\n" HEAD "Members=x\n" },
                { HEAD "Members=a # why\n#end\n", GROUP_MEMBERS, "x", HEAD "Members=a x # why\n#end\n" },
                { HEAD "Members=a \\\n b", GROUP_MEMBERS, "my \"vm\"",
                        HEAD "Members=a \\\n b \"my \\\"vm\\\"\"" },
                { HEAD "Members=a", GROUP_MEMBERS, "x\\", HEAD "Members=a \"x\\\\\"" },
                { HEAD "Members=a", GROUP_MEMBERS, "#x", HEAD "Members=a \"#x\"" },
                { HEAD "Members=a", GROUP_NODES, "a=n", HEAD "Members=a\nNodes=a=n\n" },
                { HEAD "Members=a \\\n# c\n", GROUP_NODES, "a=n", HEAD "Members=a \\\n# c\n\nNodes=a=n\n" },
                { "[Group]\r\nMembers=a\r\n", GROUP_SOURCES, "key:k",
                        "[Group]\r\nMembers=a\r\nSources=key:k\r\n" },
                { HEAD "Members=" LONG "\nActions=off\n", GROUP_MEMBERS, "x",
                        HEAD "Members=" LONG "\nMembers=x\nActions=off\n" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(group_file_done) GroupFile g = parse(table[i].before);

                cr_expect_eq(group_edit_append(&g, table[i].key, table[i].word), 0, "%s", table[i].before);
                cr_expect_str_eq(g.text, table[i].after);
        }
}

Test(group_edit, a_word_cannot_add_a_line) {
        _cleanup_(group_file_done) GroupFile g = parse(HEAD "Members=a\n");

        cr_expect_eq(group_edit_append(&g, GROUP_MEMBERS, "b\nSources=0.0.0.0/0"), -EINVAL);
        cr_expect_eq(group_edit_append(&g, GROUP_MEMBERS, ""), -EINVAL);
        cr_expect_str_eq(g.text, HEAD "Members=a\n");
}

Test(group_edit, removing_keeps_comments_and_other_words) {
        static const char *const table[][2] = {
                { HEAD "Members=x a\n", HEAD "Members=a\n" },
                { HEAD "Members=a, \"x\", b\n", HEAD "Members=a, b\n" },
                { HEAD "Members=xx x # x\n", HEAD "Members=xx # x\n" },
                { HEAD "# one\nMembers=x # two\nMembers=a\n", HEAD "# one\n# two\nMembers=a\n" },
                { HEAD "Members=\\\n# one\n  x\nMembers=a", HEAD "# one\nMembers=a" },
                { HEAD "Members=a \\\n  x \\\n  b\n", HEAD "Members=a \\\n  b\n" },
                { HEAD "Members=a \\\n  x # c\nActions=off\n", HEAD "Members=a # c\nActions=off\n" },
                { HEAD "Members=a \\\n# b\nx # c\nActions=off\n",
                        HEAD "Members=a \\\n# b\n\n # c\nActions=off\n" },
                { HEAD "Members=a \\\n# b\nx\nActions=off\n", HEAD "Members=a \\\n# b\n\nActions=off\n" },
                { "[Group]\r\nMembers=a x\r\n", "[Group]\r\nMembers=a\r\n" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(group_file_done) GroupFile g = parse(table[i][0]);
                const ConfWord *word = group_file_member(&g, identity_of_word("x"));

                cr_assert(word, "%s", table[i][0]);
                cr_expect_eq(group_edit_remove(&g, GROUP_MEMBERS, word), 0, "%s", table[i][0]);
                cr_expect_str_eq(g.text, table[i][1]);
        }
}

Test(host_map, only_plain_names_and_uuids_appear) {
        static const HostMapEntry entries[] = { { "node1", "web1", UUID }, { NULL, "web2", NULL },
                { "node3", "a;b:$(c)", UUID }, { "node4", "my vm", NULL }, { NULL, NULL, UUID },
                { "a\"b", "web6", NULL } };
        _cleanup_free_ char *map = host_map_format(entries, ELEMENTSOF(entries));
        char id[DEVICE_ID_SIZE];

        cr_expect_str_eq(map, "node1:web1;web2:web2;node3:" UUID);
        host_map_device_id("my $web", id);
        cr_expect_str_eq(id, "fence-my__web");
}
