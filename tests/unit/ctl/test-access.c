/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "setup/key-users.h"

#define UUID_A "6ee9d9e2-43a5-4e8c-a0f6-f4f9bd2e3a11"
#define UUID_B "6ee9d9e2-43a5-4e8c-a0f6-f4f9bd2e3a12"
#define KEYED  "Members=a b\nSources=key:k\n"

/* Each text is the only group; without one, Default=allow applies. The host has the domains a and b, and the key k. */
static Access compare(const char *before, const char *after, bool revokes) {
        Domain domains[] = { { .name = "a", .uuid = UUID_A }, { .name = "b", .uuid = UUID_B } };
        Key keys[] = { { (char *) "k", .exists = { true, !revokes } },
                { (char *) "k", true, .exists = { true, true } } };
        const char *texts[] = { before, after };
        GroupFile groups[_MOMENT_MAX] = {};
        AccessRules rules[_MOMENT_MAX];
        Access a = {};

        for (Moment when = BEFORE; when < _MOMENT_MAX; when++) {
                _cleanup_free_ char *text = text_format("[Group]\n%s", texts[when] ?: "");

                cr_assert_eq(group_file_parse("g", "g.conf", text, strlen(text), &groups[when]), 0);
                rules[when] = (AccessRules){ &groups[when], texts[when] != NULL, POLICY_DEFAULT_ALLOW };
        }
        cr_assert_eq(access_compare(rules, &(NeverList){}, &(Keys){ keys, revokes ? 2 : 1 },
                             &(Domains){ domains, 2 }, &a, &(ConfError){}),
                0);
        group_file_done(&groups[BEFORE]);
        group_file_done(&groups[AFTER]);
        return a;
}

Test(access, a_change_is_described) {
        static const struct {
                const char *before, *after, *expected;
                bool revokes;
        } rows[] = {
                { KEYED, KEYED, "" },
                { "Members=a\n", "Members=" UUID_A "\n", "" },
                { "Members=a b\n", KEYED, "key:k may now fence a, b. a, b may still fence each other." },
                { "Members=a b\n", "Members=a\n",
                        "a may no longer fence b. b may no longer fence a, b. a may still fence itself." },
                { "Members=a\nSources=10.0.0.5\n", "Members=a\n",
                        "key:k from 10.0.0.5 may no longer fence a. a may still fence itself." },
                { "Members=a b\n", "Members=a b\nActions=off on status\n",
                        "a, b may no longer request reboot, list for each other. "
                        "a, b may still request off, on, status for each other." },
                { NULL, KEYED,
                        "a, b, key:k may no longer fence any other domain. "
                        "any other domain may no longer fence any domain. a, b, key:k may still fence a, b." },
                { KEYED, KEYED,
                        "key:k (old) may no longer fence a, b. a, b, key:k (new) may still fence a, b.",
                        true },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_(access_done) Access a = compare(rows[i].before, rows[i].after, rows[i].revokes);
                _cleanup_free_ char *all = NULL;

                for (size_t k = 0; k < a.n_rows; k++) {
                        _cleanup_free_ char *text = access_describe(&a, &a.rows[k]);

                        text_append(&all, " ", text);
                }
                cr_expect_str_eq(all ?: "", rows[i].expected, "row %zu: %s", i, all);
        }
}

Test(access, a_rotation_needs_evidence_for_every_guest) {
        static const struct {
                const char *group;
                struct {
                        const char *source, *uuid;
                        bool has_new_key, is_this_host;
                } users[2];
                const char *lack;
                bool incomplete;
        } rows[] = {
                { KEYED, { { "10.0.0.1", "", true }, { "10.0.0.2", "", true } }, NULL },
                { KEYED, { { "10.0.0.1", UUID_A, true }, { "cid:4", UUID_B, true } }, NULL },
                { KEYED, { { "10.0.0.1", "", true }, { "fd00::1", "", true } }, "Only 1 of 2" },
                { KEYED, { { "10.0.0.1", UUID_A, true }, { "10.0.0.2", UUID_A, true } }, "Only 1 of 2" },
                { KEYED, { { "10.0.0.1", "", true }, { "127.0.0.1", "", true, true } }, "Only 1 of 2" },
                { KEYED, { { "10.0.0.1", "" }, { "10.0.0.2", "" } }, "No guest" },
                { "Members=a b\nSources=10.0.0.3\n", { { "10.0.0.1", "", true }, { "10.0.0.2", "", true } },
                        "10.0.0.3 has not" },
                { NULL, { { "10.0.0.1", "", true }, { "10.0.0.2", "", true } },
                        "The guests cannot be listed", true },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_(access_done) Access a = compare(rows[i].group, rows[i].group, true);
                KeyUser users[2];

                for (size_t k = 0; k < 2; k++)
                        users[k] =
                                (KeyUser){ (char *) rows[i].users[k].source, (char *) rows[i].users[k].uuid,
                                        rows[i].users[k].has_new_key, rows[i].users[k].is_this_host };
                _cleanup_free_ char *lack = key_users_lack(&(KeyUsers){ users, 2 }, &a, !rows[i].incomplete);

                cr_expect(rows[i].lack ? lack && starts_with(lack, rows[i].lack) : !lack, "row %zu: %s", i,
                        lack);
        }
}
