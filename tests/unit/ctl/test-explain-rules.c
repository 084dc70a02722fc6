/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/settings.h"
#include "scratch.h"
#include "verbs/explain-rules.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#define UUID     "4dea22b3-1d52-d8f3-2516-782e98ab3fa0"
#define DASHLESS "4dea22b31d52d8f32516782e98ab3fa0"

static const PolicyDomain web1 = { "web1", UUID, "web" }, web2 = { "web2", "", "web" },
                          web3 = { "web3", "", "" };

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
static void expect(Citations *all, const char *wanted) {
        char text[512] = "";

        for (size_t i = 0; i < all->n; i++)
                (void) snprintf(text + strlen(text), sizeof(text) - strlen(text), "%u %s;",
                        all->list[i].line, all->list[i].text);
        cr_expect_str_eq(text, wanted);
        citations_done(all);
}

Test(explain_rules, a_domain_is_found_by_name_uuid_or_label) {
        _cleanup_(group_file_done) GroupFile g = group();
        Citations all = {};

        cite_domain(&all, &g, "web1", &web1, false);
        expect(&all, "4 Members=web1;");
        cite_domain(&all, &g, "web1", &web1, true);
        expect(&all, "4 Members=web1;7 Sources=" UUID ";");
        cite_domain(&all, &g, "web2", &web2, true);
        expect(&all, "5 Members=metadata:web;");
        cite_domain(&all, &g, "web3", &web3, true);
        expect(&all, "");
        cite_actions(&all, &g, "reboot");
        expect(&all, "8 Actions=off on;");
}

Test(explain_rules, a_source_is_found_in_its_network) {
        static const char *const rows[][2] = { { "key:web", "6 Sources=key:web;" }, { "key:we", "" },
                { "10.1.2.200", "6 Sources=10.1.2.128/25;" }, { "10.1.2.127", "" },
                { "10.1.2.1", "7 Sources=10.1.2.1;" }, { "2001:db8::5", "7 Sources=2001:db8::/64;" },
                { "2001:db9::5", "" } };
        _cleanup_(group_file_done) GroupFile g = group();
        Citations all = {};

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                cite_source(&all, &g, rows[i][0]);
                expect(&all, rows[i][1]);
        }
}

/* Writes the configuration directory, and loads it as the executor does. */
static Rules load(const char *name, const char *section, const char *lines) {
        char text[512];
        ConfError error = {};
        Rules rules;

        (void) snprintf(text, sizeof(text), "[%s]\n%s\n", section, lines);
        scratch_write_text(name, text);
        cr_assert_eq(
                rules_load(scratch, INVALID_GROUPS_FAIL, &rules, &error), 0, "%s: %s", lines, error.message);
        return rules;
}

Test(explain_rules, members_are_cited_if_the_executor_matches_them, .init = scratch_set_up,
        .fini = scratch_tear_down) {
        static const struct {
                const char *lines;
                PolicyDomain domain;
                const char *cited;
        } rows[] = {
                { "Members=metadata:db metadata:web", { "a", UUID, "web" }, "2 Members=metadata:web;" },
                { "Members=metadata:db\nMembers=metadata:web metadata:c", { "a", UUID, "web db" },
                        "2 Members=metadata:db;3 Members=metadata:web;" },
                { "Members=metadata:web", { "metadata:web", UUID, "" }, "" },
                { "Members=metadata:web metadata:too-long", { "a", UUID, " too-long" }, "" },
                { "Members=" UUID, { UUID, "", "" }, "" },
                { "Members=4DEA22B3-1D52-D8F3-2516-782E98AB3FA0", { "a", UUID, "" },
                        "2 Members=4DEA22B3-1D52-D8F3-2516-782E98AB3FA0;" },
                { "Members=" DASHLESS, { "a", UUID, "" }, "2 Members=" DASHLESS ";" },
                { "Members=" DASHLESS, { DASHLESS, "", "" }, "2 Members=" DASHLESS ";" },
                /* not a valid list, so only spaces separate the words */
                { "Members=\"metadata:a b\" 'c'", { "c", UUID, "" }, "" },
                { "Members=\"metadata:a b\" 'c'", { "'c'", UUID, "" }, "2 Members='c';" },
        };

        scratch_mkdir("groups.d");
        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_(rules_done) Rules rules = load("groups.d/g.conf", "Group", rows[i].lines);
                _cleanup_(group_files_done) GroupFiles files = {};
                Citations all = {};

                cr_assert_eq(group_files_load(scratch_path("groups.d"), &files), 0);
                cite_domain(&all, files.list, "", &rows[i].domain, false);
                cr_expect_eq(all.n > 0, policy_has_member(rules.policy, &rows[i].domain), "row %zu", i);
                expect(&all, rows[i].cited);
        }
}

Test(explain_rules, sources_are_cited_if_the_executor_matches_them, .init = scratch_set_up,
        .fini = scratch_tear_down) {
        static const char *const rows[][3] = {
                { "Sources=cid:007", "cid:7", "2 Sources=cid:007;" },
                { "Sources=cid:7", "cid:007", "2 Sources=cid:7;" },
                { "Sources=10.0.0.0/8 ::/0", "::ffff:10.1.2.3", "2 Sources=10.0.0.0/8;" },
                { "Sources=::/0", "::ffff:10.1.2.3", "" },
                { "Sources=10.0.0.0/8 10.1.0.0/16 10.2.0.0/16", "10.1.2.3",
                        "2 Sources=10.0.0.0/8;2 Sources=10.1.0.0/16;" },
                { "Sources=key:a,b", "key:a", "" },
                { "Sources=key:a,b", "key:a,b", "2 Sources=key:a,b;" },
        };

        scratch_mkdir("groups.d");
        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char lines[128];

                (void) snprintf(lines, sizeof(lines), "%s\nMembers=a", rows[i][0]);
                _cleanup_(rules_done) Rules rules = load("groups.d/g.conf", "Group", lines);
                _cleanup_(group_files_done) GroupFiles files = {};
                Citations all = {};
                Requester requester;

                cr_assert_eq(requester_parse(rows[i][1], &requester, &(const char *){ NULL }), 0);
                if (!*requester.key) /* an address alone is always denied */
                        COPY_STRING(requester.key, "outsider");
                cr_assert_eq(group_files_load(scratch_path("groups.d"), &files), 0);
                cite_source(&all, files.list, rows[i][1]);
                cr_expect_eq(all.n > 0,
                        policy_check_requester(rules.policy, &requester, ACTION_OFF, NULL) == VERDICT_ALLOW,
                        "row %zu", i);
                expect(&all, rows[i][2]);
        }
}

Test(explain_rules, never_is_cited_if_it_protects_the_domain, .init = scratch_set_up,
        .fini = scratch_tear_down) {
        static const struct {
                const char *lines;
                PolicyDomain domain;
                const char *cited;
        } rows[] = {
                { "#Never=web1\nNever=web10 # web1\n Never = a \\\r\n \"web1\"\r", { "web1", UUID, "" },
                        "5 Never=web1;" },
                { "Never=metadata:a metadata:b", { "web1", UUID, "b" }, "2 Never=metadata:b;" },
                { "Never=metadata:a web1", { "web1", UUID, "" }, "2 Never=web1;" },
                { "Never=metadata:a", { "metadata:a", UUID, "" }, "" },
                { "Never=metadata:a db1 metadata:b", { "web1", UUID, " too-long" },
                        "2 Never=metadata:a;2 Never=metadata:b;" },
                { "Never=metadata:a web1", { "web1", UUID, " too-long" }, "2 Never=web1;" },
                { "Never=web1\nNever=\nNever=" UUID, { "web1", UUID, "" }, "4 Never=" UUID ";" },
                { "Never=a \\\n# b\n web1", { "web1", UUID, "" }, "4 Never=web1;" },
                { "Never=a \\ \n web1", { "web1", UUID, "" }, "3 Never=web1;" },
                { "Never=a ; web1", { "web1", UUID, "" }, "2 Never=web1;" },
                { "Never=a ; " DASHLESS, { "web1", UUID, "" }, "" },
                { "Never=" DASHLESS, { "web1", UUID, "" }, "2 Never=" DASHLESS ";" },
                { "Never=web1 \"metadata:a b\"", { "web1", UUID, "" }, "2 Never=web1;" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char lines[256];

                (void) snprintf(lines, sizeof(lines), "%s\nDefault=allow", rows[i].lines);
                _cleanup_(rules_done) Rules rules = load("fence-virt.conf", "Policy", lines);
                Citations all = {};
                Reason why;

                (void) policy_check(
                        rules.policy, &(Requester){ .key = "k" }, ACTION_OFF, &rows[i].domain, &why);
                cite_never(&all, &rules.settings->never, "", &rows[i].domain);
                cr_expect_eq(all.n > 0, why.by_never, "row %zu", i);
                expect(&all, rows[i].cited);
        }
}

Test(explain_rules, a_drop_in_that_resets_never_hides_earlier_files, .init = scratch_set_up,
        .fini = scratch_tear_down) {
        scratch_write_text("fence-virt.conf", "[Policy]\nNever=web1\n");
        scratch_mkdir("fence-virt.conf.d");
        _cleanup_(rules_done) Rules rules =
                load("fence-virt.conf.d/a.conf", "Policy", "Never=\nNever=metadata:web");
        Citations all = {};

        cite_never(&all, &rules.settings->never, "web1", &web1);
        cr_assert_eq(all.n, 1);
        cr_expect_str_eq(all.list[0].file, scratch_path("fence-virt.conf.d/a.conf"));
        expect(&all, "3 Never=metadata:web;");
}
