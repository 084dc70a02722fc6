/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/nodes.h"
#include "policy/policy-data.h"

#include <stdarg.h>

enum { SHOWN = 40 }; /* bytes of a name in a reason, which has a fixed size */

static _printf_(2, 3) void set_reason(Reason *ret, const char *format, ...) {
        va_list ap;

        *ret = (Reason){};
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

bool node_contradicts(
        const NodeNames *names, const char *node, const PolicyDomain *domain, Reason *ret_reason) {
        const PolicyTable *nodes = &names->policy->nodes;

        if (assignment_of(names, domain).first)
                return !node_is_domain(names, node, domain, ret_reason);
        for (size_t i = 0; i < nodes->n; i++)
                if (assigns(names, &nodes->entries[i], node)) {
                        set_other_domain(ret_reason, node, nodes->entries[i].text, domain);
                        return true;
                }
        return false;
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

static uint32_t find_root(uint32_t *parents, uint32_t group) {
        while (parents[group] != group)
                group = parents[group] = parents[parents[group]];
        return group;
}

static void join_groups(const PolicyTable *t, uint32_t *parents) {
        for (size_t i = 1; i < t->n; i++)
                if (t->entries[i].again)
                        parents[find_root(parents, t->entries[i].group)] =
                                find_root(parents, t->entries[i - 1].group);
}

typedef struct NamedMember {
        uint32_t root; /* of its groups */
        const char *node;
        const PolicyDomain *domain;
} NamedMember;

static int compare_members(const void *a, const void *b) {
        const NamedMember *x = a, *y = b;
        int r = x->root != y->root ? (x->root > y->root ? 1 : -1) : strcasecmp(x->node, y->node);

        return r != 0 ? r : strcmp(x->domain->name, y->domain->name);
}

static void note_group(const PolicyEntry *e, void *userdata) {
        *(uint32_t *) userdata = e->group;
}

int nodes_find_ambiguous(
        const Policy *policy, const PolicyDomain *domains, size_t n, AmbiguousNode found, void *userdata) {
        _cleanup_free_ uint32_t *parents = calloc(policy->n_groups + 1, sizeof(*parents));
        _cleanup_free_ NodeNames *names = calloc(policy->n_groups + 1, sizeof(*names));
        _cleanup_free_ NamedMember *members = calloc(n + 1, sizeof(*members));
        size_t n_members = 0;
        Reason reason;

        if (!parents || !names || !members)
                return -ENOMEM;
        for (uint32_t group = 0; group < policy->n_groups; group++)
                parents[group] = group;
        join_groups(&policy->members, parents);
        join_groups(&policy->sources, parents);
        for (uint32_t group = 0; group < policy->n_groups; group++) {
                NodeNames *joined = &names[find_root(parents, group)];

                joined->policy = policy;
                policy_group_set_add(&joined->groups, group);
        }
        for (const PolicyDomain *d = domains; d < domains + n; d++) {
                uint32_t group = UINT32_MAX;

                policy_table_visit(&policy->members, d, note_group, &group);
                if (group == UINT32_MAX)
                        continue;
                uint32_t root = find_root(parents, group);
                const Assignment a = assignment_of(&names[root], d);
                const char *node = assigned_node(&a, d);
                if (a.other) {
                        set_assigned_twice(&reason, &a, d);
                        found(node, &reason, userdata);
                } else
                        members[n_members++] = (NamedMember){ root, node, d };
        }
        qsort(members, n_members, sizeof(*members), compare_members);
        for (const NamedMember *m = members + 1; m < members + n_members; m++)
                if (m->root == m[-1].root && strcasecmp(m->node, m[-1].node) == 0 &&
                        !streq(m->domain->name, m[-1].domain->name)) {
                        set_ambiguous(&reason, m->node, m[-1].domain->name, m->domain->name);
                        found(m->node, &reason, userdata);
                }
        return 0;
}
