/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What the running cluster has shown to differ from the groups, and the commands that correct them. A finding has the node as its subject,
 * and the domain that was seen as its detail. The hint of a wrong node is the domain that is taken for it, and that of the others is any
 * member in the same cluster. */

#include "health/rules/wrong-nodes.h"
#include "health/rules/rules.h"
#include "util/host-map.h"

#include <strings.h>

#define FOR_EACH_FINDING(seen, f, wanted)                                                       \
        for (const Finding *(seen) = (f)->executor.findings;                                    \
                (seen) && (seen) < (f)->executor.findings + (f)->executor.n_findings; (seen)++) \
                if ((seen)->kind == (wanted))

typedef struct Group {
        const HostFacts *f;
        const HealthMember *all; /* of every group */
        const HealthMember *members;
        size_t n;
} Group;

static Group group_at(const HostFacts *f, const HealthMember *members, size_t first) {
        return (Group){ f, members, members + first, facts_group_size(f, first) };
}

static const HealthMember *find_member(const Group *g, const char *name) {
        for (const HealthMember *member = g->members; member < g->members + g->n; member++)
                if (streq(member->name, name))
                        return member;
        return NULL;
}

static bool has_node(const HealthMember *member, const char *node) {
        return strcasecmp(health_member_node(member), node) == 0;
}

static bool has_wrong_pair(const HealthMember *member, const Finding *seen) {
        if (!*member->node)
                return false;
        return streq(member->name, has_node(member, seen->subject) ? seen->hint : seen->detail);
}

/* A domain may be in further groups that have nothing to do with its cluster. They count only if no group has a wrong pair. */
static bool concerns(const Group *g, const Finding *seen) {
        const HealthMember *taken = find_member(g, seen->hint);
        bool is_paired = false;

        for (const HealthMember *member = g->all; member < g->all + g->f->n_members; member++) {
                if (has_wrong_pair(member, seen) && streq(member->group, g->members->group))
                        return true;
                is_paired = is_paired || has_wrong_pair(member, seen);
        }
        return !is_paired && (find_member(g, seen->detail) || (taken && has_node(taken, seen->subject)));
}

static bool uses_channels(const Group *g) {
        const HealthGroup *group = executor_find_group(&g->f->executor, g->members->group);

        for (const HealthMember *member = g->members; member < g->members + g->n; member++)
                if (member->facts->domain.live.has_channel || member->facts->domain.stored.has_channel)
                        return true;
        return group && !group->has_network_sources;
}

static bool has_domain(const Finding *const *pairs, size_t n, const char *name) {
        for (size_t i = 0; i < n; i++)
                if (streq(pairs[i]->detail, name))
                        return true;
        return false;
}

/* One "add" with the pairs that were seen, and no other. Nobody knows the node of a member that only loses its own. */
static char *format_add(const Group *g, const Finding *const *pairs, size_t n) {
        _cleanup_free_ char *operands = shell_quote(g->members->group);
        bool has_dash = *g->members->group == '-', needs_channel = false, replaces = false;

        for (size_t i = 0; i < n; i++) {
                const HealthMember *member = find_member(g, pairs[i]->detail);
                /* Hosts that lack the domain know it only by the word in Members=. */
                const char *word = member ? facts_member_word(g->f, member->facts) : NULL;
                _cleanup_free_ char *pair = text_format(
                                            "%s=%s", word ?: pairs[i]->detail, pairs[i]->subject),
                                    *quoted = shell_quote(pair);

                text_append(&operands, " ", quoted);
                has_dash = has_dash || *pair == '-';
                needs_channel = needs_channel || (!member && uses_channels(g));
                for (member = g->members; member < g->members + g->n; member++)
                        if (has_node(member, pairs[i]->subject) && !has_domain(pairs, n, member->name))
                                replaces = true;
        }
        _cleanup_free_ char *options = text_format("%s%s%s", replaces ? " --replace" : "",
                needs_channel ? "" : " --no-channel", g->f->executor.n_hosts > 1 ? " --all-hosts" : "");
        return has_dash ? text_format("fence-virtctl add%s -- %s", options, operands)
                        : text_format("fence-virtctl add %s%s", operands, options);
}

/* "add" refuses to give two members one node, so all pairs change in one command. It takes each domain once, and only a plain name for
 * its node. */
static void correct_group(const Group *g, Problem *p) {
        _cleanup_free_ const Finding **pairs = must(calloc(g->f->executor.n_findings, sizeof(*pairs)));
        size_t n = 0;

        FOR_EACH_FINDING(seen, g->f, PROBLEM_WRONG_NODE)
                if (host_map_is_plain(seen->subject) && concerns(g, seen) &&
                        !has_domain(pairs, n, seen->detail))
                        pairs[n++] = seen;
        if (n > 0)
                problem_command_take(p, format_add(g, pairs, n));
}

/* Each problem has the commands for all, so that causes.c can show them once. */
static void add_wrong_node(
        const HostFacts *f, const HealthMember *members, const Finding *seen, Problems *out) {
        Problem *p = problem_add(out, *seen->hint ? PROBLEM_WRONG_NODE : PROBLEM_WRONG_NODE_UNKNOWN,
                seen->subject, "domain", seen->detail, "taken", seen->hint, "all_hosts",
                f->executor.n_hosts > 1 ? " --all-hosts" : "");

        for (size_t first = 0; first < f->n_members; first += facts_group_size(f, first)) {
                const Group g = group_at(f, members, first);

                if (group_files_find(&f->configuration.groups, g.members->group))
                        correct_group(&g, p);
        }
        if (p->n_commands == 0)
                problem_amend(p,
                        f->executor.n_groups == 0 ? PROBLEM_ANY_NODE_NEEDS_MAP : PROBLEM_ANY_NODE_NEEDS_PAIR,
                        "domain", seen->detail);
}

/* The group that gives the finding's member its node, or else its first. It is empty if there is none. */
static Group find_cluster(const HostFacts *f, const HealthMember *members, const Finding *seen) {
        Group found = {};

        for (size_t first = 0; first < f->n_members; first += facts_group_size(f, first)) {
                const Group g = group_at(f, members, first);
                const HealthMember *member = find_member(&g, seen->hint);

                if (member && *member->node)
                        return g;
                if (member && found.n == 0)
                        found = g;
        }
        return found;
}

const Finding *unadded_node_find(const HostFacts *f, const char *group, const char *target) {
        FOR_EACH_FINDING(seen, f, PROBLEM_NODE_NOT_ADDED) {
                if (strcasecmp(seen->subject, target) != 0 && !(*target && streq(seen->detail, target)))
                        continue;
                for (const MemberFacts *member = f->members; member < f->members + f->n_members; member++)
                        if (streq(member->group, group) && streq(member->name, seen->hint))
                                return seen;
        }
        return NULL;
}

void unadded_node_cure(const HostFacts *f, const HealthMember *members, const Finding *seen, Problem *p) {
        const Group g = find_cluster(f, members, seen);

        assert(g.members);
        _cleanup_free_ char *command =
                *seen->detail && host_map_is_plain(seen->subject) ? format_add(&g, &seen, 1) : NULL;
        problem_amend(p, command ? PROBLEM_ANY_ADD_NODE : PROBLEM_ANY_ADD_UNSEEN_NODE, "node", seen->subject,
                "domain", seen->detail, "group", g.members->group, "command", command);
}

void judge_wrong_nodes(const HostFacts *f, const HealthMember *members, Problems *out) {
        FOR_EACH_FINDING(seen, f, PROBLEM_WRONG_NODE)
                if (!f->group || facts_find_member(f, seen->detail) || facts_find_member(f, seen->hint))
                        add_wrong_node(f, members, seen, out);
        FOR_EACH_FINDING(seen, f, PROBLEM_NODE_NOT_ADDED) {
                const Group g = find_cluster(f, members, seen);

                if (g.members && facts_find_member(f, seen->hint))
                        unadded_node_cure(f, members, seen,
                                problem_add(out,
                                        *seen->detail ? PROBLEM_NODE_NOT_ADDED
                                                      : PROBLEM_NODE_NOT_ADDED_UNSEEN,
                                        seen->subject, "domain", seen->detail, "group", g.members->group));
        }
        FOR_EACH_FINDING(seen, f, PROBLEM_FENCING_DISABLED) {
                const Group g = find_cluster(f, members, seen);

                if (g.members && facts_find_member(f, seen->hint))
                        problem_add(out, PROBLEM_FENCING_DISABLED, g.members->group, "node", seen->subject);
        }
}
