/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What Members=, Sources= and Never= mean as people type them, and as stored files may have them. */

#include "policy/policy-data.h"
#include "policy/policy.h"
#include "policy/settings.h"
#include "scratch.h"

#include "basic/log.h"

#define UUID     "4dea22b3-1d52-d8f3-2516-782e98ab3fa0"
#define DASHLESS "4DEA22B31D52D8F32516782E98AB3FA0"

enum { TEXT_SIZE = 512, ROUNDS = 5000 };

static Policy *load_never(const char *value, int *ret_result) {
        _cleanup_(never_list_done) NeverList l = {};
        const char *reason = NULL;
        Policy *p = NULL;

        *ret_result = never_list_parse(value, &l, &reason);
        if (*ret_result < 0 ||
                policy_load("/nonexistent", POLICY_DEFAULT_ALLOW, l.entries.words, INVALID_GROUPS_FAIL, &p,
                        &(ConfError){}) < 0 ||
                policy_add_never_aliases(p, l.aliases.words) < 0)
                cr_assert_fail("Never=%s: %s", value, reason);
        return p;
}

static bool is_protected(const Policy *p, const char *name) {
        return !policy_is_fenceable(p, &(PolicyDomain){ name, strcmp(name, "db1") == 0 ? UUID : "", "" });
}

static Policy *load_group(const char *lines) {
        Policy *p = policy_new(POLICY_DEFAULT_DENY);
        char text[2 * TEXT_SIZE];
        ConfError e = {};

        log_set_max_level(LOG_ERR);
        (void) snprintf(text, sizeof(text), "[Group]\n%s\n", lines);
        if (policy_parse_group(p, "g", "g.conf", text, strlen(text), &e) != 0)
                cr_assert_fail("%s: %s", lines, e.message);
        policy_sort(p);
        return p;
}

Test(lists, never_protects_what_was_meant_and_warns_where_that_is_uncertain) {
        static const struct {
                const char *value, *spared, *fenceable;
                int result;
        } table[] = {
                { "'db1'", "db1", "web1" },
                { "'db1'", "'db1'", "web1" },
                { "web1,db1", "db1", "web1,db1" },
                { "web1\u00a0db1", "db1", "web" },
                { "my\u00a0vm", "my\u00a0vm", "web1" },
                { "\"my web vm\"", "my web vm", "web" },
                { DASHLESS, "db1", "web1" },
                { DASHLESS, DASHLESS, "web1" },
                { "db1 #", "db1", "web1" },
                { "db1 # web1", "db1", "web1", CONF_WARNING },
                { "a # web1\ndb1", "db1", "web1", CONF_WARNING },
                { "web1 ; db1", "db1", "web2", CONF_WARNING },
                { "#1 db1", "#1", "web1", CONF_WARNING },
                { "#1 db1", "db1", "web1", CONF_WARNING },
                { "db1;web1", "db1;web1", "web2", CONF_WARNING },
                { "\"db1 web1", "web1", "web2", CONF_WARNING },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                int r;
                _cleanup_(policy_unrefp) Policy *p = load_never(table[i].value, &r);

                cr_expect_eq(r, table[i].result, "%s", table[i].value);
                cr_expect(is_protected(p, table[i].spared), "%s", table[i].value);
                cr_expect_not(is_protected(p, table[i].fenceable), "%s", table[i].value);
        }
}

Test(lists, entries_of_never_that_match_no_domain_are_found) {
        static const PolicyDomain domains[] = { { "db1", UUID, "pet" }, { "web1", "", "" },
                { "00000000000000000000000000000001", "", "" } };
        static const char *const unmatched[] = { "WEB1", "metadata:cow", "my vm" };
        const char *entry = NULL;
        size_t i = 0;
        int r;
        _cleanup_(policy_unrefp) Policy *p = load_never(
                "'web1' web1 WEB1 \"my vm\" metadata:pet metadata:cow 00000000000000000000000000000001 " DASHLESS,
                &r);
        _cleanup_free_ bool *matched = calloc(policy_n_never(p), sizeof(bool));

        for (size_t k = 0; k < ELEMENTSOF(domains); k++)
                policy_mark_never(p, &domains[k], matched);
        for (size_t k = 0; k < ELEMENTSOF(unmatched); k++) {
                cr_assert(policy_next_never(p, matched, &i, &entry));
                cr_expect_str_eq(entry, unmatched[k]);
        }
        cr_expect_not(policy_next_never(p, matched, &i, &entry), "%s", entry);
}

Test(lists, a_group_grants_what_was_meant_and_no_more) {
        static const struct {
                const char *lines, *key, *target;
                bool allowed;
        } table[] = {
                { "Members=web1 # db1\nSources=key:k", "k", "web1", true },
                { "Members=web1 # db1\nSources=key:k", "k", "db1", false },
                { "Members=web1 ; db1\nSources=key:k", "k", "db1", false },
                { "Members=web1 #db1\nSources=key:k", "k", "db1", false },
                { "Members=# db1\nSources=key:k", "k", "db1", false },
                { "Members=web1;db1\nSources=key:k", "k", "db1", false },
                { "Members=web1 \"my vm\"\nSources=key:k", "k", "my vm", true },
                { "Members=\"my db1 vm\"\nSources=key:k", "k", "db1", false },
                { "Members=vm#1 o'brien\nSources=key:k", "k", "vm#1", true },
                { "Members=" DASHLESS "\nSources=key:k", "k", "db1", true },
                { "Members=" DASHLESS "\nSources=key:k", "k", DASHLESS, true },
                { "Members=db1\nSources=key:a,key:k", "k", "db1", true },
                { "Members=db1\nSources=key:a # key:k", "k", "db1", false },
                { "Members=db1\nSources=key:a,b", "a,b", "db1", true },
                { "Members=db1\nSources=key:a,b", "a", "db1", false },
                { "Members=db1\nSources=key:k\nActions=status, list # off", "k", "db1", false },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(policy_unrefp) Policy *p = load_group(table[i].lines);
                const PolicyDomain d = { table[i].target, strcmp(table[i].target, "db1") == 0 ? UUID : "",
                        "" };
                Requester who = {};

                (void) snprintf(who.key, sizeof(who.key), "%s", table[i].key);
                cr_expect_eq(policy_check(p, &who, ACTION_OFF, &d, NULL) == VERDICT_ALLOW, table[i].allowed,
                        "row %zu", i);
        }
}

/* A value that a stored file may have for Members= and Never=: anything without a comma or an empty label. */
static void random_value(uint64_t *seed, char ret[static TEXT_SIZE]) {
        static const char *const pieces[] = { "a", "db1", " ", " ", " ", "\t", "\u00a0", "#", ";", "\"", "'",
                "\\x", "“", "”", "metadata:\u00a0", "metadata:\"" };
        size_t n = 0;

        for (size_t i = 0; i < 8; i++) {
                *seed = *seed * 6364136223846793005U + 1442695040888963407U;
                n += (size_t) snprintf(
                        ret + n, TEXT_SIZE - n, "%s", pieces[(*seed >> 33U) % ELEMENTSOF(pieces)]);
        }
        (void) snprintf(ret + n, TEXT_SIZE - n, "z");
}

/* A word within a quoted name is no longer protected. That name exists, or is reported as matching nothing. */
static bool is_part_of_an_entry(const Policy *p, const char *word) {
        const char *entry;

        for (size_t i = 0; policy_next_never(p, NULL, &i, &entry);)
                if (strchr(entry, ' ') && strstr(entry, word))
                        return true;
        return false;
}

Test(lists, whatever_an_earlier_version_loaded_loads_and_loses_no_protection_silently) {
        uint64_t seed = 3;

        for (size_t round = 0; round < ROUNDS; round++) {
                char value[TEXT_SIZE], line[TEXT_SIZE + 16], *save = NULL;
                int r;

                random_value(&seed, value);
                (void) snprintf(line, sizeof(line), "Members=%s", value);
                policy_unref(load_group(line));
                _cleanup_(policy_unrefp) Policy *p = load_never(value, &r);
                bool warned_of_comment = r == CONF_WARNING && (strstr(value, "# ") || strstr(value, "#\t"));
                for (char *word = strtok_r(value, " \t", &save); word; word = strtok_r(NULL, " \t", &save))
                        if (strncmp(word, "metadata:", 9) != 0 && !is_protected(p, word) &&
                                !warned_of_comment && !is_part_of_an_entry(p, word))
                                cr_assert_fail("%s: %s is no longer protected", line, word);
        }
}

Test(lists, a_uuid_without_dashes_is_reported_once_and_has_the_same_digest) {
        Policy *dashless = load_group("Members=" DASHLESS), *dashed = load_group("Members=" UUID);
        _cleanup_free_ GroupSummary *a = policy_summarize(dashless), *b = policy_summarize(dashed);
        const char *entry, *group;
        size_t i = 0;

        cr_assert(policy_next_entry(dashless, &i, &entry, &group));
        cr_expect_str_eq(entry, UUID);
        cr_expect_not(policy_next_entry(dashless, &i, &entry, &group));
        cr_expect_eq(a->digest, b->digest);
        cr_expect_str_eq(policy_name_reading(dashless, "g", UUID), DASHLESS);
        cr_expect_null(policy_name_reading(dashless, "other", UUID));
        cr_expect_null(policy_name_reading(dashed, "g", UUID));
        policy_unref(dashless);
        policy_unref(dashed);
}
