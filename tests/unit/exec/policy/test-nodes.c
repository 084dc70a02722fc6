/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "policy/nodes.h"

#define UUID1 "4dea22b3-1d52-d8f3-2516-782e98ab3fa0"
#define UUID2 "11111111-2222-3333-4444-555555555555"

static const Requester guest = { .key = "web" };
static const PolicyDomain domains[] = { { "a", UUID1, "" }, { "b", UUID2, "web" }, { "c", "", "" } };

static Policy *policy_of(const char *lines, const char *other_lines) {
        char first[256], second[256];
        Policy *p;

        (void) snprintf(first, sizeof(first), "[Group]\nSources=key:web\n%s\n", lines);
        (void) snprintf(second, sizeof(second), "[Group]\n%s\n", other_lines ?: "Members=x");
        const GroupText groups[] = { { "web", "web.conf", first }, { "other", "other.conf", second } };
        cr_assert_eq(policy_parse(groups, 2, POLICY_DEFAULT_DENY, NULL, &p, &(ConfError){}), 0, "%s", lines);
        return p;
}

/* As a request does it. Returns the name of the domain, or the reason. */
static const char *translate(const NodeNames *names, const char *node, Reason *why) {
        NodeTarget target;

        if (!node_find_target(names, node, &target, why))
                return why->text;
        for (const PolicyDomain *d = domains; d < domains + ELEMENTSOF(domains); d++)
                if (target.needs_domains && !node_consider(names, node, d, &target, why))
                        return why->text;
        for (const PolicyDomain *d = domains; d < domains + ELEMENTSOF(domains); d++)
                if (policy_word_matches(target.text, d))
                        return node_is_domain(names, node, d, why) ? d->name : why->text;
        return "no domain";
}

static void count_node(const char *node, const Reason *reason, void *userdata) {
        ++*(unsigned *) userdata;
}

Test(nodes, a_name_stands_for_one_domain_or_is_refused) {
        static const struct {
                const char *lines, *node, *wanted, *other_lines;
        } table[] = {
                { "Members=a b\nNodes=a=n1", "n1", "a" },
                { "Members=a b\nNodes=a=n1", "N1", "a" },
                { "Members=a b\nNodes=a=n1", "b", "b" },
                { "Members=a b\nNodes=a=n1", "B", "b" },
                { "Members=a b\nNodes=a=n1", "n2", "no domain" },
                { "Members=a b\nNodes=a=n1", "a", "the domain a is the node n1, not a" },
                { "Members=a b\nNodes=a=n1", UUID2, "the domain b is the node b, not " UUID2 },
                { "Members=a b\nNodes=a=b b=a", "a", "b" },
                { "Members=" UUID1 "\nNodes=" UUID1 "=n1", "n1", "a" },
                { "Members=" UUID1 "\nNodes=" UUID1 "=n1", "a", "the domain a is the node n1, not a" },
                { "Members=" UUID1 " metadata:web", "b", "b" },
                { "Members=" UUID1 " metadata:web", "B", "the member b differs from the node B in case" },
                { "Members=a " UUID2 "\nNodes=a=B", "B", "a and b are both the node B;" },
                { "Members=a b\nNodes=a=n1 b=N1", "n1", "a and b are both the node n1;" },
                { "Members=a b\nNodes=a=b", "b", "a and b are both the node b;" },
                { "Members=a " UUID2 "\nNodes=a=b", "b", "a and b are both the node b;" },
                { "Members=a metadata:web\nNodes=a=b", "b", "a and b are both the node b;" },
                { "Members=a metadata:web\nNodes=a=c", "c", "a" }, /* c is no member */
                { "Members=a b\nNodes=a=n1 a=n2", "n2", "a is both the node" },
                { "Members=a\nNodes=a=n1", "n1", "a", "Members=b\nNodes=b=n1\nSources=key:db" },
                { "Members=a\nNodes=a=n1", "n1", "a", "Members=a\nNodes=a=n1\nSources=key:web" },
                { "Members=a\nNodes=a=n1", "n1", "a and b are both",
                        "Members=b\nNodes=b=n1\nSources=key:web" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(policy_unrefp) Policy *p = policy_of(table[i].lines, table[i].other_lines);
                const NodeNames names = node_names_for(p, &guest);
                Reason why;
                const char *got = translate(&names, table[i].node, &why);
                unsigned n_ambiguous = 0;

                nodes_dry_run(p, &guest, domains, ELEMENTSOF(domains), count_node, &n_ambiguous);
                cr_expect_eq(n_ambiguous > 0, strstr(table[i].wanted, "both") != NULL, "%zu", i);

                cr_expect(strlen(table[i].wanted) == 1 ? streq(got, table[i].wanted)
                                                       : starts_with(got, table[i].wanted),
                        "%zu: %s", i, got);
        }
}

Test(nodes, a_map_contradicts_only_what_the_group_states) {
        static const struct {
                const char *node;
                size_t domain;
                bool contradicts;
        } table[] = { { "n1", 0, false }, { "N1", 0, false }, { "n2", 0, false },
                { "n1.example.com", 0, false }, { "n1", 1, true }, { "n2", 1, false } };
        _cleanup_(policy_unrefp) Policy *p = policy_of("Members=a b\nNodes=a=n1", NULL);
        const NodeNames names = node_names_for(p, &guest);

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                cr_expect_eq(
                        node_is_other_member(&names, table[i].node, &domains[table[i].domain], &(Reason){}),
                        table[i].contradicts, "%zu", i);
}

Test(nodes, the_dry_run_finds_the_pair_of_a_renamed_member) {
        _cleanup_(policy_unrefp) Policy *p = policy_of("Members=" UUID1 "\nNodes=former=n1", NULL);
        unsigned n = 0;

        nodes_dry_run(p, &guest, domains, ELEMENTSOF(domains), count_node, &n);
        cr_expect_eq(n, 1);
}

Test(nodes, a_peer_disputes_only_what_its_groups_contradict) {
        static const struct {
                const char *lines;
                bool is_disputed;
        } table[] = {
                { "Members=a b\nNodes=a=N1", false },
                { "Members=" UUID1 "\nNodes=" UUID1 "=n1", false },
                { "Members=a b", false },
                { "Members=c", false },
                { "Members=a b\nNodes=a=n2", true },
                { "Members=a b\nNodes=b=n1", true },
                { "Members=a n1", true },
                { "Members=a b\nNodes=a=n1 b=n1", true },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(policy_unrefp) Policy *p = policy_of(table[i].lines, NULL);

                cr_expect_eq(node_is_disputed(p, &(NodeClaim){ "n1", guest }, &domains[0], &(Reason){}),
                        table[i].is_disputed, "%zu", i);
        }
}
