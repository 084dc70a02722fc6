/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "request/listing.h"

static Policy *open_policy(void) {
        ConfError e = {};
        Policy *p = NULL;

        cr_assert_eq(policy_load("/nonexistent", POLICY_DEFAULT_ALLOW, NULL, INVALID_GROUPS_FAIL, &p, &e), 0,
                "%s", e.message);
        return p;
}

static WorkerRecord record(const char *name, char last) {
        WorkerRecord r = { .state = 1 };

        (void) snprintf(r.name, sizeof(r.name), "%s", name);
        (void) snprintf(r.uuid, sizeof(r.uuid), "00000000-0000-4000-8000-00000000000%c", last);
        return r;
}

Test(listing, a_list_is_sorted_without_regard_to_case_and_has_no_empty_record) {
        _cleanup_(policy_unrefp) Policy *policy = open_policy();
        WorkerRecord in[] = { record("web2", '2'), record("DB", '3'), record("", '4'), record("app", '5'),
                record("db", '1') };
        Requester who = { .key = "default" };
        _cleanup_free_ Record *out = NULL;
        size_t n = 0;

        cr_assert_eq(list_build(in, ELEMENTSOF(in), policy, policy, &who, LIST_DOMAINS, &out, &n), 0);
        cr_assert_eq(n, 4);
        static const char *const names[] = { "app", "DB", "db", "web2" };
        for (size_t i = 0; i < n; i++)
                cr_expect_str_eq(out[i].name, names[i]);
        cr_expect_eq(out[0].state, 1);
        cr_expect_str_eq(out[0].uuid, "00000000-0000-4000-8000-000000000005");
}

Test(listing, a_long_name_is_cut_between_characters) {
        _cleanup_(policy_unrefp) Policy *policy = open_policy();
        char ascii[100], utf8[100], want[64];
        Requester who = { .key = "default" };
        _cleanup_free_ Record *out = NULL;
        size_t n = 0;

        memset(ascii, 'n', 80);
        ascii[80] = 0;
        memset(utf8, 'n', 62);
        memcpy(utf8 + 62, "\xc3\xa4", 3); /* would end after byte 64 */
        WorkerRecord in[] = { record(ascii, '1'), record(utf8, '2') };
        cr_assert_eq(list_build(in, ELEMENTSOF(in), policy, policy, &who, LIST_DOMAINS, &out, &n), 0);
        cr_assert_eq(n, 2);
        memset(want, 'n', 63);
        want[62] = 0;
        cr_expect_str_eq(out[0].name, want);
        want[62] = 'n';
        want[63] = 0;
        cr_expect_str_eq(out[1].name, want);
}

Test(listing, an_empty_list_is_no_error) {
        _cleanup_(policy_unrefp) Policy *policy = open_policy();
        Record other = {}, *out = &other;
        Requester who = {};
        size_t n = 7;

        cr_assert_eq(list_build(NULL, 0, policy, policy, &who, LIST_DOMAINS, &out, &n), 0);
        cr_expect_eq(n, 0);
        cr_expect_null(out);
}

Test(listing, a_list_shows_what_both_policies_let_be_listed) {
        _cleanup_(policy_unrefp) Policy *all = open_policy(), *none = NULL;
        WorkerRecord in[] = { record("web", '1') };
        Requester who = { .key = "default" };
        ConfError e = {};

        cr_assert_eq(
                policy_load("/nonexistent", POLICY_DEFAULT_DENY, NULL, INVALID_GROUPS_FAIL, &none, &e), 0);
        const struct {
                const Policy *opened, *now;
                size_t n;
        } table[] = { { all, all, 1 }, { all, none, 0 }, { none, all, 0 }, { none, none, 0 } };
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_free_ Record *out = NULL;
                size_t n = 7;

                cr_assert_eq(
                        list_build(in, 1, table[i].opened, table[i].now, &who, LIST_DOMAINS, &out, &n), 0);
                cr_expect_eq(n, table[i].n, "row %zu", i);
        }
}

static bool has_wanted_label(const WorkerRecord *r, void *userdata) {
        return strcmp(r->labels, userdata) == 0;
}

Test(listing, names_are_joined_and_truncated) {
        WorkerRecord in[] = { record("web1", '1'), record("db", '2'), record("web2", '3'),
                record("web2", '4') };
        char names[64];

        COPY_STRING(in[1].labels, "red");
        list_names(in, ELEMENTSOF(in), has_wanted_label, (char[]){ "" }, names, sizeof(names));
        cr_expect_str_eq(names, "web1, web2");
        list_names(in, ELEMENTSOF(in), has_wanted_label, (char[]){ "red" }, names, sizeof(names));
        cr_expect_str_eq(names, "db");
        list_names(in, ELEMENTSOF(in), has_wanted_label, (char[]){ "" }, names, 18);
        cr_expect_str_eq(names, "web1 and others");
        list_names(in, ELEMENTSOF(in), has_wanted_label, (char[]){ "blue" }, names, sizeof(names));
        cr_expect_str_eq(names, "");
}
