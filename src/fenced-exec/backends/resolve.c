/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/resolve.h"

#include <strings.h>

typedef struct Tally {
        size_t pending; /* may still answer */
        size_t missing; /* unresponsive or unreachable */
        size_t missing_hosts; /* likewise, for peers */
        size_t best; /* index */
        size_t found;
        size_t running, arriving;
        bool ambiguous;
} Tally;

static bool same_domain(const Lookup *a, const Lookup *b) {
        return strcasecmp(a->uuid, b->uuid) == 0;
}

/* POWER_UNKNOWN counts as running. */
static bool may_run(const Lookup *a) {
        return a->power == POWER_ON || a->power == POWER_UNKNOWN;
}

/* Killing a domain where it runs aborts its migration, so the source ranks above the destination. POWER_OFF is
 * definite, whereas a domain with POWER_NOT_HERE may run on a host that was not queried. */
static int rank(const Lookup *a) {
        return may_run(a) ? 3 - a->migration : a->power == POWER_NOT_HERE;
}

/* A migration can also copy local disks, after which every host that had the domain can run it. */
bool resolve_is_off(const Lookup *a) {
        return a->power == POWER_OFF && !a->migration;
}

/* Several hosts may define a domain that only one of them can run. That host's "off" is definite unless any host has
 * seen the domain migrate. Then the host that it left last ranks first, and refuses to start it. */
static int rank_off(const Lookup *a) {
        if (a->migration)
                return a->power == POWER_NOT_HERE ? 3 : 2;
        return a->power == POWER_OFF;
}

/* If several hosts can run the domain, prefers the one where it last ran. */
static bool is_better(const Lookup *a, const Lookup *best) {
        if (!may_run(a) && !may_run(best) && a->saved != best->saved && !same_domain(a, best))
                return a->saved;
        if (((a->power == POWER_NOT_HERE && best->power == POWER_NOT_HERE) ||
                    (resolve_is_off(a) && resolve_is_off(best))) &&
                a->was_here != best->was_here)
                return a->was_here;
        if ((a->other_host || best->other_host) && !may_run(a) && !may_run(best))
                return rank_off(a) > rank_off(best);
        return rank(a) > rank(best);
}

static void count_found(Tally *t, const Lookup *lookups, size_t i) {
        const Lookup *a = &lookups[i], *best = &lookups[t->best];

        t->running += may_run(a) && !a->migration;
        t->arriving += may_run(a) && a->migration;
        if (t->found == 0 || is_better(a, best))
                t->best = i;
        t->found++;
}

static void count_missing(Tally *t, const Lookup *a) {
        if (a->other_host)
                t->missing_hosts++;
        else
                t->missing++;
}

static Tally count(const Lookup *lookups, size_t n) {
        Tally t = {};

        for (size_t i = 0; i < n; i++)
                switch (lookups[i].kind) {
                case LOOKUP_PENDING:
                        if (lookups[i].unresponsive)
                                count_missing(&t, &lookups[i]);
                        else
                                t.pending++;
                        break;
                case LOOKUP_UNREACHABLE:
                        count_missing(&t, &lookups[i]);
                        break;
                case LOOKUP_NOT_FOUND:
                        break;
                case LOOKUP_AMBIGUOUS:
                        t.ambiguous = true;
                        break;
                case LOOKUP_FOUND:
                        count_found(&t, lookups, i);
                        break;
                }
        return t;
}

/* Each host may define this name with its own UUID. Then the running domain is the target; if none runs, all must be
 * off. */
static bool is_ambiguous(const Lookup *lookups, size_t n, const Lookup *best) {
        for (size_t i = 0; i < n; i++) {
                const Lookup *a = &lookups[i];

                if (a->kind == LOOKUP_FOUND && !same_domain(best, a) &&
                        (may_run(a) || (!a->other_host && !best->other_host)))
                        return true;
        }
        return false;
}

ResolveOutcome resolve_decide(const Lookup *lookups, size_t n, size_t *ret_index) {
        Tally t = count(lookups, n);

        if (t.ambiguous || (t.found > 1 && is_ambiguous(lookups, n, &lookups[t.best])))
                return RESOLVE_AMBIGUOUS;
        if (t.running > 1 || (t.running == 0 && t.arriving > 1)) {
                *ret_index = t.best;
                return RESOLVE_TWICE;
        }

        /* The domain runs at its cached location, so the other backends need not be awaited. */
        bool settled = t.found == 1 && lookups[t.best].cached && lookups[t.best].power == POWER_ON &&
                       !lookups[t.best].migration;

        if (t.pending > 0 && !settled)
                return RESOLVE_WAIT;
        bool runs = t.found > 0 && may_run(&lookups[t.best]),
             is_off = t.found > 0 && resolve_is_off(&lookups[t.best]);
        if (!runs && (t.missing > 0 || (t.missing_hosts > 0 && !is_off)))
                return RESOLVE_UNREACHABLE;
        if (t.found == 0)
                return RESOLVE_NOT_FOUND;

        *ret_index = t.best;
        return RESOLVE_FOUND;
}

bool resolve_is_certain(const Lookup *lookups, size_t n) {
        Tally t = count(lookups, n);

        return t.pending == 0 && t.missing == 0 && t.missing_hosts == 0;
}

const char *resolve_outcome_reason(ResolveOutcome o) {
        static const char *const reasons[] = {
                [RESOLVE_WAIT] = "no hypervisor answered in time",
                [RESOLVE_UNREACHABLE] = "a hypervisor does not answer, so the domain may be there",
                [RESOLVE_NOT_FOUND] = "no such domain",
                [RESOLVE_AMBIGUOUS] = "several domains match this target",
                [RESOLVE_TWICE] = "the domain is migrating, or running on two hosts",
                [RESOLVE_FOUND] = "found",
        };

        return reasons[o];
}
