/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "policy/policy-data.h"
#include "request/authorization.h"

#define UUID_A "00000000-0000-4000-8000-00000000000a"
#define UUID_B "00000000-0000-4000-8000-00000000000b"

static const Lookup lookups[] = {
        ['n'] = { .kind = LOOKUP_NOT_FOUND },
        ['s'] = { .unresponsive = true },
        ['x'] = { .kind = LOOKUP_UNREACHABLE },
        ['?'] = { .kind = LOOKUP_AMBIGUOUS },
        ['A'] = { .kind = LOOKUP_FOUND, .name = "web1", .uuid = UUID_A }, /* a member, by its UUID */
        ['B'] = { .kind = LOOKUP_FOUND,
                .name = "web1",
                .uuid = UUID_B,
                .labels = "blue" }, /* not a member */
        ['C'] = { .kind = LOOKUP_FOUND, .name = "moved", .uuid = UUID_B },
        ['N'] = { .kind = LOOKUP_FOUND, .name = "named", .uuid = UUID_B },
        ['L'] = { .kind = LOOKUP_FOUND, .name = "web1", .uuid = UUID_B, .labels = "red" },
        ['P'] = { .kind = LOOKUP_FOUND, .name = "named", .uuid = UUID_B, .labels = "keep" },
        ['F'] = { .kind = LOOKUP_FOUND, .name = "named", .uuid = UUID_B, .labels = " too-long" },
        ['S'] = { .kind = LOOKUP_FOUND, .name = "named", .uuid = UUID_B, .labels = "keep", .saved = true },
};

/* The requester may act on A, on the domain "named", and on domains labelled "red". Never= has the label "keep". */
static const struct {
        const char *text;
        char cached; /* 0 for nothing */
        ResolveOutcome outcome;
        const char *lookups; /* the first is the one found */
        Verdict verdict;
} table[] = {
        { "web1", 0, RESOLVE_FOUND, "A", VERDICT_ALLOW },
        { UUID_A, 0, RESOLVE_FOUND, "A", VERDICT_ALLOW },
        { "web1", 0, RESOLVE_FOUND, "B", VERDICT_DENY },
        { "web1", 0, RESOLVE_FOUND, "L", VERDICT_ALLOW },
        { UUID_B, 0, RESOLVE_FOUND, "N", VERDICT_ALLOW },
        /* the domain that was found counts, not the text or the cached domain */
        { "named", 0, RESOLVE_FOUND, "C", VERDICT_DENY },
        { "web1", 'A', RESOLVE_FOUND, "B", VERDICT_DENY },
        { "web1", 'B', RESOLVE_FOUND, "A", VERDICT_ALLOW },
        { "web1", 0, RESOLVE_FOUND, "BA", VERDICT_DENY },
        /* not found: an unauthorized requester gets the same verdict as for an existing domain */
        { "named", 0, RESOLVE_NOT_FOUND, "nn", VERDICT_ALLOW },
        { UUID_A, 0, RESOLVE_NOT_FOUND, "n", VERDICT_ALLOW },
        { "web1", 0, RESOLVE_NOT_FOUND, "n", VERDICT_DENY },
        { UUID_B, 0, RESOLVE_NOT_FOUND, "n", VERDICT_DENY },
        /* a backend does not answer */
        { "named", 0, RESOLVE_UNREACHABLE, "xn", VERDICT_ALLOW },
        { "web1", 0, RESOLVE_UNREACHABLE, "xn", VERDICT_DENY },
        { "web1", 'A', RESOLVE_UNREACHABLE, "xn", VERDICT_ALLOW },
        { "web1", 'A', RESOLVE_UNREACHABLE, "sn", VERDICT_ALLOW },
        { "web1", 'B', RESOLVE_UNREACHABLE, "xn", VERDICT_DENY },
        { "web1", 'L', RESOLVE_UNREACHABLE, "xn", VERDICT_ALLOW },
        { UUID_B, 'N', RESOLVE_UNREACHABLE, "x", VERDICT_ALLOW },
        { "web1", 0, RESOLVE_UNREACHABLE, "xA", VERDICT_ALLOW }, /* off here, and perhaps running there */
        { "web1", 0, RESOLVE_UNREACHABLE, "xB", VERDICT_DENY },
        /* several domains match */
        { "web1", 0, RESOLVE_AMBIGUOUS, "BA", VERDICT_ALLOW },
        { "web1", 0, RESOLVE_AMBIGUOUS, "BC", VERDICT_DENY },
        { "named", 0, RESOLVE_AMBIGUOUS, "??", VERDICT_ALLOW },
        { UUID_A, 0, RESOLVE_AMBIGUOUS, "?", VERDICT_ALLOW },
        { UUID_B, 0, RESOLVE_AMBIGUOUS, "?", VERDICT_DENY },
        /* the text is a member, but a domain behind it is protected */
        { "named", 0, RESOLVE_FOUND, "P", VERDICT_DENY },
        { "named", 0, RESOLVE_FOUND, "F", VERDICT_DENY },
        { "named", 0, RESOLVE_FOUND, "NP", VERDICT_ALLOW }, /* an inactive definition */
        { "named", 0, RESOLVE_FOUND, "NS", VERDICT_DENY },
        { "named", 0, RESOLVE_TWICE, "NN", VERDICT_ALLOW },
        { "named", 0, RESOLVE_TWICE, "PP", VERDICT_DENY },
        { "named", 0, RESOLVE_TWICE, "NF", VERDICT_DENY },
        { "named", 'P', RESOLVE_TWICE, "NN", VERDICT_ALLOW },
        { "named", 'P', RESOLVE_NOT_FOUND, "nn", VERDICT_DENY },
        { "named", 'F', RESOLVE_UNREACHABLE, "xn", VERDICT_DENY },
};

static Policy *policy(void) {
        static const char text[] =
                "[Group]\nMembers=" UUID_A " named metadata:red\nSources=key:k\nActions=off\n";
        Policy *p = policy_new(POLICY_DEFAULT_DENY);
        ConfError e = {};

        cr_assert_not_null(p);
        cr_assert_eq(policy_parse_group(p, "g", "g.conf", text, strlen(text), &e), 0, "%s", e.message);
        cr_assert_eq(policy_add_never(p, "metadata:keep", &(const char *){ NULL }), 0);
        policy_sort(p);
        return p;
}

static Verdict ask(const Policy *p, size_t row, const char *key, Action action, Reason *ret_reason) {
        const char *messages = table[row].lookups;
        Lookup list[4] = {};
        CachedLocation location = { .domain = lookups[(unsigned char) table[row].cached] };
        LookupResult found = { .text = table[row].text, .outcome = table[row].outcome, .lookups = list };
        Requester who = {};

        for (; messages[found.n_lookups]; found.n_lookups++)
                list[found.n_lookups] = lookups[(unsigned char) messages[found.n_lookups]];
        if (found.outcome == RESOLVE_FOUND)
                found.domain = &list[0];
        found.cached = table[row].cached ? &location : NULL;
        (void) snprintf(who.key, sizeof(who.key), "%s", key);
        return authorize_target(p, &who, action, &found, ret_reason);
}

Test(authorization, an_unauthorized_requester_is_denied_for_every_lookup_result) {
        _cleanup_(policy_unrefp) Policy *p = policy();

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Reason why = {};

                cr_expect_eq(ask(p, i, "k", ACTION_OFF, &why), table[i].verdict, "row %zu: %s", i, why.text);
                cr_expect_str_eq(why.group, table[i].verdict == VERDICT_ALLOW ? "g" : "", "row %zu", i);
                cr_expect_eq(
                        ask(p, i, "other", ACTION_OFF, &why), VERDICT_DENY, "row %zu, a different key", i);
                cr_expect_eq(ask(p, i, "k", ACTION_ON, &why), VERDICT_DENY, "row %zu, another action", i);
        }
}

Test(authorization, a_refusal_names_what_was_asked_for) {
        _cleanup_(policy_unrefp) Policy *p = policy();
        Reason why = {};

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                if (table[i].verdict == VERDICT_DENY && table[i].outcome != RESOLVE_FOUND) {
                        (void) ask(p, i, "k", ACTION_OFF, &why);
                        cr_expect_eq(
                                strncmp(why.text, table[i].text, strlen(table[i].text)), 0, "%s", why.text);
                }
}
