/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "policy/declaration.h"

#define VM(last) "00000000-0000-4000-8000-00000000000" last

static Policy *policy_of(const char *list) {
        Policy *policy = NULL;

        cr_assert_eq(policy_parse_fenceable(list, &policy), 0);
        return policy;
}

static Declaration build(const char *list, const DeclaredDomain *domains, size_t n) {
        _cleanup_(policy_unrefp) Policy *policy = policy_of(list);
        Declaration declaration = {};

        cr_assert_eq(declaration_build(policy, domains, n, &declaration), 0);
        return declaration;
}

Test(declaration, lists_members_by_name_and_uuid_and_spares_all_others) {
        static const DeclaredDomain domains[] = {
                { { "web1", VM("1"), "" }, .is_local = true },
                { { "labelled", VM("2"), "web" } },
                { { "labelled", VM("2"), "" }, .is_local = true },
                { { "db1", VM("3"), "holy" }, .is_local = true },
                { { "test", VM("4"), "" } },
                { { "test", VM("5"), "" }, .is_local = true },
                { { "dns", VM("6"), "" }, .is_local = true },
        };
        static const char groups[] = "member web1\nmember web2\nmember db1\nmember metadata:web\nmember " VM(
                "4") "\nnever metadata:holy\n",
                          all[] = "all\nnever dns\nnever metadata:holy\n";
        static const struct {
                const char *list, *uuid, *name;
                bool listed;
        } rows[] = {
                { groups, VM("1"), "renamed", true },
                { groups, VM("9"), "web1", true },
                { groups, VM("9"), "web2", true },
                { groups, VM("2"), "", true },
                { groups, VM("9"), "labelled", true },
                { groups, VM("3"), "db1", false },
                { groups, VM("4"), "test", true },
                { groups, VM("5"), "test", false },
                { groups, VM("6"), "dns", false },
                { groups, VM("9"), VM("1"), false },
                { groups, VM("9"), "metadata:web", false },
                { all, VM("9"), "new", true },
                { all, VM("9"), "", false },
                { all, VM("6"), "dns", false },
                { all, VM("3"), "db1", false },
                { all, VM("1"), "dns", true },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_(declaration_done) Declaration d =
                        build(rows[i].list, domains, ELEMENTSOF(domains));

                cr_expect_eq(
                        declaration_lists(&d, rows[i].uuid, rows[i].name), rows[i].listed, "row %zu", i);
        }
}

Test(declaration, a_uuid_does_not_cover_a_name_that_is_a_member) {
        _cleanup_(declaration_done) Declaration d = build("member " VM("1") "\n", NULL, 0);
        _cleanup_(policy_unrefp) Policy *by_uuid = policy_of("member " VM("1") "\n"),
                                        *by_name = policy_of("member web1\n");

        cr_expect(declaration_covers(&d, by_uuid, VM("1"), "web1"));
        cr_expect_not(declaration_covers(&d, by_name, VM("1"), "web1"));
}

Test(declaration, a_merge_lists_what_either_lists) {
        static const char *const lists[] = { "", "member a\n", "member b\n", "all\n", "all\nnever a\n",
                "all\nnever a\nnever b\n" },
                                 *const names[] = { "a", "b", "c" };

        for (size_t i = 0; i < ELEMENTSOF(lists); i++)
                for (size_t k = 0; k < ELEMENTSOF(lists); k++) {
                        _cleanup_(declaration_done) Declaration older = build(lists[i], NULL, 0),
                                                                newer = build(lists[k], NULL, 0),
                                                                merged = {};

                        cr_assert_eq(declaration_merge(&older, &newer, &merged), 0);
                        for (size_t n = 0; n < ELEMENTSOF(names); n++)
                                cr_expect_eq(declaration_lists(&merged, "", names[n]),
                                        declaration_lists(&older, "", names[n]) ||
                                                declaration_lists(&newer, "", names[n]),
                                        "%zu and %zu: %s", i, k, names[n]);
                }
}

static const char version_1[] = "fence-virt declaration 1\nmachine 0123456789abcdef0123456789abcdef\n"
                                "system " VM("9") "\nturn 15000000\nhost 1\nhost 7\nhosts-changed\n"
                                                  "except-uuid " VM("2") "\nexcept-name dns\nuuid " VM(
                                                          "1") "\nname my vm\nall\nend\n";

Test(declaration, version_1_is_read_and_written) {
        _cleanup_(declaration_done) Declaration d = {};
        _cleanup_free_ char *text = NULL;

        cr_assert_eq(declaration_parse(version_1, &d), 0);
        cr_expect(d.all && d.hosts_changed && d.hosts.n == 2 && host_set_has(&d.hosts, 7));
        cr_assert_eq(declaration_format(&d, &text), 0);
        cr_expect_str_eq(text, version_1);
}

Test(declaration, a_truncated_text_is_refused_and_lists_only_what_was_declared) {
        for (size_t size = 0; size < strlen(version_1); size++) {
                _cleanup_(declaration_done) Declaration d = {};
                _cleanup_free_ char *text = strndup(version_1, size);

                cr_expect_eq(declaration_parse(text, &d), -EBADMSG, "%zu bytes", size);
                cr_expect_not(declaration_lists(&d, VM("2"), "dns"), "%zu bytes", size);
                cr_expect_eq(declaration_lists(&d, VM("1"), ""), strstr(text, VM("1") "\n") != NULL,
                        "%zu bytes", size);
        }
}
