/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/nodes.h"
#include "policy/policy-data.h"

#include <stdarg.h>

enum { SHOWN = 40 }; /* bytes of a name in a reason, which has a fixed size */

static _printf_(2, 3) void set_reason(Reason *ret, const char *format, ...) {
        va_list ap;

        *ret = (Reason){ .by_nodes = true };
        va_start(ap, format);
        (void) vsnprintf(ret->text, sizeof(ret->text), format, ap);
        va_end(ap);
        utf8_make_printable(ret->text, strlen(ret->text));
}

static void set_ambiguous(Reason *ret, const char *node, const char *a, const char *b) {
        set_reason(ret, "%.*s and %.*s are both the node %.*s; give each its own, as DOMAIN=NODE", SHOWN, a,
                SHOWN, b, SHOWN, node);
}

NodeNames node_names_for(const Policy *policy, const Requester *requester) {
        NodeNames names = { .policy = policy };

        policy_add_groups_of_requester(policy, requester, &names.groups);
        return names;
}

NodeNames node_names_of(const Policy *policy, const PolicyDomain *domain) {
        return (NodeNames){ policy, policy_groups_of(policy, domain) };
}

bool node_names_narrow(NodeNames *names, const PolicyDomain *domain) {
        const PolicyGroupSet groups = policy_groups_of(names->policy, domain);

        if (!policy_groups_overlap(names->policy, &names->groups, &groups))
                return false;
        for (size_t i = 0; i < ELEMENTSOF(groups.bits); i++)
                names->groups.bits[i] &= groups.bits[i];
        return true;
}

static bool counts(const NodeNames *names, const PolicyEntry *e) {
        return policy_group_set_has(&names->groups, e->group);
}

/* The entries of a table that are about one domain. */
typedef struct Assignment {
        const NodeNames *names;
        const PolicyEntry *first; /* NULL: none */
        const PolicyEntry *other; /* one with another node */
} Assignment;

static void note_entry(const PolicyEntry *e, void *userdata) {
        Assignment *a = userdata;

        if (!counts(a->names, e))
                return;
        if (!a->first)
                a->first = e;
        else if (e->node && strcasecmp(e->node, a->first->node) != 0)
                a->other = e;
}

static Assignment find_entries(const NodeNames *names, const PolicyTable *t, const PolicyDomain *domain) {
        Assignment a = { .names = names };

        policy_table_visit(t, domain, note_entry, &a);
        return a;
}

static Assignment assignment_of(const NodeNames *names, const PolicyDomain *domain) {
        return find_entries(names, &names->policy->nodes, domain);
}

/* Of a domain with two nodes, the first. */
static const char *assigned_node(const Assignment *a, const PolicyDomain *domain) {
        return a->first ? a->first->node : domain->name;
}

static void set_assigned_twice(Reason *ret, const Assignment *a, const PolicyDomain *domain) {
        set_reason(ret, "%.*s is both the node %.*s and %.*s; keep one in Nodes=", SHOWN, domain->name,
                SHOWN, assigned_node(a, domain), SHOWN, a->other->node);
}

const char *node_name_of(const NodeNames *names, const PolicyDomain *domain) {
        const Assignment a = assignment_of(names, domain);

        return a.other ? NULL : assigned_node(&a, domain);
}

const char *node_pair_of(const NodeNames *names, const PolicyDomain *domain) {
        const Assignment a = assignment_of(names, domain);

        return a.first && !a.other ? a.first->node : NULL;
}

static bool is_name(const char *text) {
        return !wire_is_uuid(text) && !policy_word_is_label(text);
}

/* True if Nodes= has this word of Members=. */
static bool is_assigned(const NodeNames *names, const char *text) {
        const PolicyDomain domain =
                is_name(text) ? (PolicyDomain){ text, "", "" } : (PolicyDomain){ "", text, "" };

        return assignment_of(names, &domain).first;
}

static bool assigns(const NodeNames *names, const PolicyEntry *e, const char *node) {
        return counts(names, e) && !e->alias && strcasecmp(e->node, node) == 0;
}

/* The first two different words that stand for a node. */
typedef struct Candidates {
        const char *first, *second;
} Candidates;

static void add_candidate(Candidates *c, const char *text) {
        if (!c->first)
                c->first = text;
        else if (!c->second && !streq(c->first, text))
                c->second = text;
}

bool node_find_target(const NodeNames *names, const char *node, NodeTarget *ret, Reason *ret_reason) {
        const PolicyTable *nodes = &names->policy->nodes, *members = &names->policy->members;
        bool has_unknown_names = false;
        Candidates c = {};

        for (size_t i = 0; i < nodes->n; i++)
                if (assigns(names, &nodes->entries[i], node))
                        add_candidate(&c, nodes->entries[i].text);
        for (size_t i = 0; i < members->n; i++) {
                const PolicyEntry *e = &members->entries[i];

                if (!counts(names, e) || (is_name(e->text) && strcasecmp(e->text, node) != 0) ||
                        is_assigned(names, e->text))
                        continue;
                if (is_name(e->text))
                        add_candidate(&c, e->text);
                else
                        has_unknown_names = true;
        }
        const char *text = c.first ?: node;
        if (c.second) {
                set_ambiguous(ret_reason, node, text, c.second);
                return false;
        }
        if (!wire_target_is_valid(text)) {
                set_reason(ret_reason,
                        "the domain of node %.*s has a name that no request can carry; write its UUID in Nodes=",
                        SHOWN, node);
                return false;
        }
        *ret = (NodeTarget){ .is_member = c.first, .needs_domains = has_unknown_names };
        COPY_STRING(ret->text, text);
        return true;
}

bool node_is_domain(
        const NodeNames *names, const char *node, const PolicyDomain *domain, Reason *ret_reason) {
        const Assignment a = assignment_of(names, domain);
        const char *name = assigned_node(&a, domain);

        if (a.other)
                set_assigned_twice(ret_reason, &a, domain);
        else if (strcasecmp(name, node) != 0)
                set_reason(ret_reason, "the domain %.*s is the node %.*s, not %.*s", SHOWN, domain->name,
                        SHOWN, name, SHOWN, node);
        else
                return true;
        return false;
}

bool node_consider(const NodeNames *names, const char *node, const PolicyDomain *domain,
        const NodeTarget *target, Reason *ret_reason) {
        const char *name = node_name_of(names, domain);

        if (!name || strcasecmp(name, node) != 0 ||
                !find_entries(names, &names->policy->members, domain).first)
                return true;
        if (policy_word_matches(target->text, domain))
                return true;
        if (target->is_member)
                set_ambiguous(ret_reason, node, target->text, domain->name);
        else
                set_reason(ret_reason,
                        "the member %.*s differs from the node %.*s in case; add it as DOMAIN=NODE", SHOWN,
                        domain->name, SHOWN, node);
        return false;
}

static void set_other_domain(Reason *ret, const char *node, const char *member, const PolicyDomain *domain) {
        set_reason(ret, "the node %.*s is the domain %.*s, not %.*s", SHOWN, node, SHOWN, member, SHOWN,
                domain->name);
}

/* The word of the first domain to which Nodes= gives the node, or NULL. */
static const char *find_assignee(const NodeNames *names, const char *node) {
        const PolicyTable *nodes = &names->policy->nodes;

        for (size_t i = 0; i < nodes->n; i++)
                if (assigns(names, &nodes->entries[i], node))
                        return nodes->entries[i].text;
        return NULL;
}

static bool node_contradicts(
        const NodeNames *names, const char *node, const PolicyDomain *domain, Reason *ret_reason) {
        if (assignment_of(names, domain).first)
                return !node_is_domain(names, node, domain, ret_reason);
        const char *other = find_assignee(names, node);
        if (other)
                set_other_domain(ret_reason, node, other, domain);
        return other;
}

bool node_is_other_member(
        const NodeNames *names, const char *node, const PolicyDomain *domain, Reason *ret_reason) {
        const PolicyTable *nodes = &names->policy->nodes;
        NodeNames common = *names;

        if (!node_names_narrow(&common, domain))
                return false;
        for (size_t i = 0; i < nodes->n; i++)
                if (assigns(&common, &nodes->entries[i], node) &&
                        policy_word_matches(nodes->entries[i].text, domain))
                        return false;
        const char *other = find_assignee(&common, node);
        if (other)
                set_other_domain(ret_reason, node, other, domain);
        return other;
}

bool node_is_disputed(
        const Policy *policy, const NodeClaim *claim, const PolicyDomain *domain, Reason *ret_reason) {
        const NodeNames names = node_names_for(policy, &claim->requester);
        NodeTarget target;

        if (node_contradicts(&names, claim->node, domain, ret_reason) ||
                !node_find_target(&names, claim->node, &target, ret_reason))
                return true;
        if (!target.is_member || policy_word_matches(target.text, domain))
                return false;
        set_other_domain(ret_reason, claim->node, target.text, domain);
        return true;
}

/* --- all nodes --- */

typedef struct DryRun {
        const PolicyDomain *domains;
        size_t n;
        NodeFault report;
        void *userdata;
} DryRun;

static bool is_member(const NodeNames *names, const PolicyDomain *domain) {
        return find_entries(names, &names->policy->members, domain).first;
}

static bool translates_to(
        const NodeNames *names, const char *node, const PolicyDomain *domain, Reason *ret_reason) {
        NodeTarget target;

        if (!node_is_domain(names, node, domain, ret_reason) ||
                !node_find_target(names, node, &target, ret_reason))
                return false;
        return node_consider(names, node, domain, &target, ret_reason);
}

static bool is_known(const DryRun *run, const char *word) {
        for (size_t i = 0; i < run->n; i++)
                if (policy_word_matches(word, &run->domains[i]))
                        return true;
        return false;
}

/* A member by UUID or label stays one when it is renamed, but loses a pair that has its old name. */
static void find_lost_pairs(const NodeNames *names, const PolicyDomain *unpaired, const DryRun *run) {
        const PolicyTable *nodes = &names->policy->nodes;
        Reason reason;

        for (size_t i = 0; i < nodes->n; i++) {
                const PolicyEntry *e = &nodes->entries[i];

                if (!counts(names, e) || e->alias || !is_name(e->text) ||
                        is_member(names, &(PolicyDomain){ e->text, "", "" }) || is_known(run, e->text))
                        continue;
                set_reason(&reason,
                        "its domain %.*s does not exist, and the member %.*s has no pair in Nodes=", SHOWN,
                        e->text, SHOWN, unpaired->name);
                run->report(e->node, &reason, run->userdata);
        }
}

static void translate_members(const NodeNames *names, const DryRun *run) {
        const PolicyDomain *unpaired = NULL;
        Reason reason;

        for (size_t i = 0; i < run->n; i++) {
                const PolicyDomain *domain = &run->domains[i];

                if (!is_member(names, domain))
                        continue;
                const Assignment a = assignment_of(names, domain);
                const char *node = assigned_node(&a, domain);
                if (!a.first)
                        unpaired = domain;
                if (!translates_to(names, node, domain, &reason))
                        run->report(node, &reason, run->userdata);
        }
        if (unpaired)
                find_lost_pairs(names, unpaired, run);
}

bool node_names_equal(const NodeNames *a, const NodeNames *b) {
        return memcmp(&a->groups, &b->groups, sizeof(a->groups)) == 0;
}

void nodes_dry_run(const Policy *policy, const Requester *requester, const PolicyDomain *domains, size_t n,
        NodeFault report, void *userdata) {
        const NodeNames names = node_names_for(policy, requester);
        const DryRun run = { domains, n, report, userdata };

        translate_members(&names, &run);
        for (size_t i = 0; requester->uuid[0] && i < n; i++) {
                Requester member = *requester;

                if (!is_member(&names, &domains[i]))
                        continue;
                requester_set_domain(&member, domains[i].name, domains[i].uuid, domains[i].labels);
                const NodeNames theirs = node_names_for(policy, &member);
                if (!node_names_equal(&names, &theirs))
                        translate_members(&theirs, &run);
        }
}
