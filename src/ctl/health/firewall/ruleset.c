/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/firewall/ruleset.h"
#include "util/output.h"

/* The kernel allows no deeper jumps. A ruleset that needs more steps counts as open. */
enum { JUMPS_MAX = 16, STEPS_MAX = 10 * 1000 * 1000 };

Match match_if(bool condition) {
        return condition ? MATCH_YES : MATCH_NO;
}

Match match_negate(Match match) {
        return match == MATCH_MAYBE ? MATCH_MAYBE : match_if(match == MATCH_NO);
}

bool interface_matches(const char *pattern, char wildcard, const char *interface) {
        size_t n = strlen(pattern);

        if (n > 0 && pattern[n - 1] == wildcard)
                return strncmp(pattern, interface, n - 1) == 0;
        return streq(pattern, interface);
}

bool port_list_has(const char *list, unsigned port) {
        for (char *end;; list = end + 1) {
                unsigned long low = strtoul(list, &end, 10), high = low;

                if (*end == '-' || *end == ':')
                        high = strtoul(end + 1, &end, 10);
                if (port >= low && port <= high)
                        return true;
                if (*end != ',')
                        return false;
        }
}

void filter_rule_require(FilterRule *rule, Match condition) {
        if (condition < rule->match)
                rule->match = condition;
}

void ruleset_add(Ruleset *set, const FilterRule *rule) {
        if (rule->match == MATCH_NO || rule->action == FILTER_NOTHING)
                return;
        set->rules = must(array_grow(set->rules, set->n, sizeof(*set->rules)));
        set->rules[set->n++] = *rule;
}

void ruleset_done(Ruleset *set) {
        free(set->rules);
        *set = (Ruleset){};
}

/* How a packet can leave a chain other than by being dropped. */
typedef struct Exits {
        bool accepts, returns;
} Exits;

typedef struct Walk {
        const Ruleset *set;
        bool is_hopeful; /* the rules that may match are tried too */
        unsigned n_steps;
} Walk;

/* NOLINTNEXTLINE(misc-no-recursion): JUMPS_MAX bounds it */
static Exits walk_chain(Walk *walk, const char *chain, unsigned depth) {
        Exits exits = {};

        for (size_t i = 0; i < walk->set->n; i++) {
                const FilterRule *rule = &walk->set->rules[i];
                Exits inner = { rule->action == FILTER_ACCEPT, rule->action == FILTER_RETURN };

                if (depth > JUMPS_MAX || ++walk->n_steps > STEPS_MAX)
                        return (Exits){ .accepts = true };
                if (!streq(rule->chain, chain) || (rule->match != MATCH_YES && !walk->is_hopeful))
                        continue;
                if (rule->action == FILTER_JUMP || rule->action == FILTER_GOTO)
                        inner = walk_chain(walk, rule->target, depth + 1);
                if (inner.accepts)
                        return inner;
                if (inner.returns && rule->action == FILTER_JUMP)
                        continue;
                exits.returns |= inner.returns;
                if (rule->match == MATCH_YES)
                        return exits;
        }
        return (Exits){ .returns = true };
}

static bool can_pass(const Ruleset *set, const char *chain, bool policy_accepts, bool is_hopeful) {
        const Exits exits = walk_chain(&(Walk){ set, is_hopeful }, chain, 0);

        return exits.accepts || (exits.returns && policy_accepts);
}

Passage ruleset_judge(const Ruleset *set, const char *chain, bool policy_accepts) {
        if (can_pass(set, chain, policy_accepts, false))
                return PASSAGE_OPEN;
        return can_pass(set, chain, policy_accepts, true) ? PASSAGE_DOUBTFUL : PASSAGE_BLOCKED;
}
