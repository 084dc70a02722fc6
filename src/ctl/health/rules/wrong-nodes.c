/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The nodes that the running cluster has shown to be other domains than the configuration says, and the commands that correct their groups.
 * A finding has the node as its subject, the domain that was seen as its detail, and the domain that is taken for the node as its hint. */

#include "health/rules/rules.h"
#include "util/host-map.h"

#include <strings.h>

#define FOR_EACH_WRONG_NODE(seen, f)                                                            \
        for (const Finding *(seen) = (f)->executor.findings;                                    \
                (seen) && (seen) < (f)->executor.findings + (f)->executor.n_findings; (seen)++) \
                if ((seen)->kind == PROBLEM_WRONG_NODE)

typedef struct Group {
        const HostFacts *f;
        const HealthMember *all; /* of every group */
        const HealthMember *members;
        size_t n;
} Group;

/* The operands of one command after the group's name, quoted for a shell. */
typedef struct Operands {
        char *text;
        bool has_dash;
} Operands;

static void operands_done(Operands *operands) {
        free(operands->text);
}

/* node: NULL for the domain alone. */
static void append_operand(Operands *operands, const char *domain, const char *node) {
        _cleanup_free_ char *word = text_format("%s%s%s", domain, node ? "=" : "", node ?: ""),
                            *quoted = shell_quote(word);

        text_append(&operands->text, " ", quoted);
        operands->has_dash = operands->has_dash || *domain == '-';
}

static void add_command(
        const Group *g, const char *verb, const Operands *operands, const char *option, Problem *p) {
        const char *all_hosts = g->f->executor.n_hosts > 1 ? " --all-hosts" : "";
        _cleanup_free_ char *group = shell_quote(g->members->group);

        if (!operands->text)
                return;
        if (operands->has_dash || *g->members->group == '-')
                problem_command_take(p, text_format("fence-virtctl %s%s%s -- %s %s", verb, option, all_hosts,
                                                group, operands->text));
        else
                problem_command_take(p, text_format("fence-virtctl %s %s %s%s%s", verb, group,
                                                operands->text, option, all_hosts));
}

static const HealthMember *find_member(const Group *g, const char *name) {
        for (const HealthMember *member = g->members; member < g->members + g->n; member++)
                if (streq(member->name, name))
                        return member;
        return NULL;
}

/* Hosts that lack the domain know it only by the word in Members=. */
static const char *word_of(const Group *g, const HealthMember *member) {
        return facts_member_word(g->f, member->facts) ?: member->name;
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

/* "add" takes each domain once, and only a plain name for its node. */
static bool is_corrected(const Group *g, const Finding *seen) {
        for (const Finding *earlier = g->f->executor.findings; earlier < seen; earlier++)
                if (earlier->kind == PROBLEM_WRONG_NODE && streq(earlier->detail, seen->detail) &&
                        concerns(g, earlier))
                        return false;
        return host_map_is_plain(seen->subject) && concerns(g, seen);
}

/* The finding that takes the member's node away, unless another gives it a new one. NULL if there is none. */
static const Finding *find_loss(const Group *g, const HealthMember *member) {
        const Finding *loss = NULL;

        FOR_EACH_WRONG_NODE(seen, g->f) {
                if (!is_corrected(g, seen))
                        continue;
                if (streq(seen->detail, member->name))
                        return NULL;
                if (has_node(member, seen->subject))
                        loss = seen;
        }
        return loss;
}

/* A stopped domain that a new one has replaced. After an exchange among members, it is rather a node that has not been seen yet. */
static bool is_replaced(const Group *g, const HealthMember *member, const Finding *loss) {
        return !find_member(g, loss->detail) && member->verdict.state != MEMBER_ON &&
               facts_member_word(g->f, member->facts);
}

/* Whether no node has that name once the pair of this member is corrected. */
static bool is_free_node(const Group *g, const char *name, const HealthMember *corrected) {
        bool is_free = host_map_is_plain(name);

        for (size_t i = 0; i < g->n; i++)
                is_free = is_free && (&g->members[i] == corrected || !has_node(&g->members[i], name));
        FOR_EACH_WRONG_NODE(seen, g->f)
        is_free = is_free && strcasecmp(seen->subject, name) != 0;
        return is_free;
}

/* For a member whose real node was not seen: the other one of two exchanged names, or else its own, as without a pair. */
static const char *spare_node(const Group *g, const HealthMember *member, const Finding *loss) {
        const HealthMember *winner = find_member(g, loss->detail);

        if (winner && *winner->node && *member->node && is_free_node(g, winner->node, winner))
                return winner->node;
        return is_free_node(g, member->name, NULL) || !*member->uuid ? member->name : member->uuid;
}

static bool uses_channels(const Group *g) {
        const HealthGroup *group = executor_find_group(&g->f->executor, g->members->group);

        for (const HealthMember *member = g->members; member < g->members + g->n; member++)
                if (member->facts->domain.live.has_channel || member->facts->domain.stored.has_channel)
                        return true;
        return group && !group->has_network_sources;
}

/* "add" refuses to give two members one node, so all pairs change in one command, and a replaced member leaves before. */
static void correct_group(const Group *g, Problem *p) {
        _cleanup_(operands_done) Operands joining = {}, leaving = {}, pairs = {};
        const char *option = " --no-channel";
        size_t n_left = g->n;

        FOR_EACH_WRONG_NODE(seen, g->f) {
                const HealthMember *member = find_member(g, seen->detail);

                if (!is_corrected(g, seen))
                        continue;
                append_operand(&pairs, member ? word_of(g, member) : seen->detail, seen->subject);
                if (!member && uses_channels(g))
                        option = "";
                /* A host that has only the old domain would take the pair for a reversed one, unless it begins with a member. */
                if (!member && g->f->executor.n_hosts > 1 && find_member(g, seen->subject))
                        append_operand(&joining, seen->detail, strchr(seen->detail, '=') ? "" : NULL);
        }
        for (const HealthMember *member = g->members; member < g->members + g->n; member++) {
                const Finding *loss = find_loss(g, member);

                /* The group's file would go with its last member. */
                if (loss && is_replaced(g, member, loss) && n_left > 1) {
                        append_operand(&leaving, word_of(g, member), NULL);
                        n_left--;
                } else if (loss)
                        append_operand(&pairs, word_of(g, member), spare_node(g, member, loss));
        }
        add_command(g, "add", &joining, " --no-channel", p);
        add_command(g, "remove", &leaving, "", p);
        add_command(g, "add", &pairs, option, p);
}

/* Each problem has the commands for all, so that causes.c can show them once. */
static void add_cure(const HostFacts *f, const HealthMember *members, const Finding *seen, Problem *p) {
        for (size_t first = 0; first < f->n_members; first += facts_group_size(f, first)) {
                const Group g = { f, members, members + first, facts_group_size(f, first) };

                if (group_files_find(&f->configuration.groups, g.members->group))
                        correct_group(&g, p);
        }
        if (p->n_commands == 0)
                problem_amend(p,
                        f->executor.n_groups == 0 ? PROBLEM_ANY_NODE_NEEDS_MAP : PROBLEM_ANY_NODE_NEEDS_PAIR,
                        "domain", seen->detail);
}

void judge_wrong_nodes(const HostFacts *f, const HealthMember *members, Problems *out) {
        FOR_EACH_WRONG_NODE(seen, f) {
                if (f->group && !facts_find_member(f, seen->detail) && !facts_find_member(f, seen->hint))
                        continue;
                Problem *p = problem_add(out, *seen->hint ? PROBLEM_WRONG_NODE : PROBLEM_WRONG_NODE_UNKNOWN,
                        seen->subject, "domain", seen->detail, "taken", seen->hint);
                add_cure(f, members, seen, p);
        }
}
