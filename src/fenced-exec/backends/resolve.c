/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/resolve.h"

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
        return uuid_equal(a->uuid, b->uuid);
}

/* POWER_UNKNOWN counts as running. */
static bool may_run(const Lookup *lookup) {
        return lookup->power == POWER_ON || lookup->power == POWER_UNKNOWN;
}

/* Killing a domain where it runs aborts its migration, so the source ranks above the destination. POWER_OFF is
 * definite, whereas a domain with POWER_NOT_HERE may run on a host that was not queried. */
static int rank(const Lookup *lookup) {
        return may_run(lookup) ? 3 - lookup->migration : lookup->power == POWER_NOT_HERE;
}

/* A migration can also copy local disks, after which every host that had the domain can run it. */
bool resolve_is_off(const Lookup *lookup) {
        return lookup->power == POWER_OFF && !lookup->migration;
}

/* Several hosts may define a domain that only one of them can run. That host's "off" is definite unless any host has
 * seen the domain migrate. Then the host that it left last ranks first, and refuses to start it. */
static int rank_off(const Lookup *lookup) {
        if (lookup->migration)
                return lookup->power == POWER_NOT_HERE ? 3 : 2;
        return lookup->power == POWER_OFF;
}

/* If several hosts can run the domain, prefers the one where it last ran. */
static bool is_better(const Lookup *candidate, const Lookup *best) {
        bool neither_runs = !may_run(candidate) && !may_run(best);
        bool equally_off = (candidate->power == POWER_NOT_HERE && best->power == POWER_NOT_HERE) ||
                           (resolve_is_off(candidate) && resolve_is_off(best));

        if (neither_runs && candidate->saved != best->saved && !same_domain(candidate, best))
                return candidate->saved;
        if (equally_off && candidate->was_here != best->was_here)
                return candidate->was_here;
        if (neither_runs && (candidate->other_host || best->other_host))
                return rank_off(candidate) > rank_off(best);
        return rank(candidate) > rank(best);
}

static void count_found(Tally *tally, const Lookup *lookups, size_t i) {
        const Lookup *lookup = &lookups[i], *best = &lookups[tally->best];

        tally->running += may_run(lookup) && !lookup->migration;
        tally->arriving += may_run(lookup) && lookup->migration;
        if (tally->found == 0 || is_better(lookup, best))
                tally->best = i;
        tally->found++;
}

static Tally tally_lookups(const Lookup *lookups, size_t n) {
        Tally tally = {};

        for (size_t i = 0; i < n; i++)
                if (lookups[i].kind == LOOKUP_PENDING && !lookups[i].unresponsive)
                        tally.pending++;
                else if (lookup_is_missing(&lookups[i]) && lookups[i].other_host)
                        tally.missing_hosts++;
                else if (lookup_is_missing(&lookups[i]))
                        tally.missing++;
                else if (lookups[i].kind == LOOKUP_AMBIGUOUS)
                        tally.ambiguous = true;
                else if (lookups[i].kind == LOOKUP_FOUND)
                        count_found(&tally, lookups, i);
        return tally;
}

/* Each host may define this name with its own UUID. Then the running domain is the target; if none runs, all must be
 * off. */
static bool is_ambiguous(const Lookup *lookups, size_t n, const Lookup *best) {
        for (size_t i = 0; i < n; i++) {
                const Lookup *lookup = &lookups[i];

                if (lookup->kind == LOOKUP_FOUND && !same_domain(best, lookup) &&
                        (may_run(lookup) || (!lookup->other_host && !best->other_host)))
                        return true;
        }
        return false;
}

ResolveOutcome resolve_decide(const Lookup *lookups, size_t n, size_t *ret_index) {
        Tally tally = tally_lookups(lookups, n);
        const Lookup *best = &lookups[tally.best];

        if (tally.ambiguous || (tally.found > 1 && is_ambiguous(lookups, n, best)))
                return RESOLVE_AMBIGUOUS;
        if (tally.running > 1 || (tally.running == 0 && tally.arriving > 1)) {
                *ret_index = tally.best;
                return RESOLVE_TWICE;
        }

        /* The domain runs at its cached location, so the other backends need not be awaited. */
        bool settled = tally.found == 1 && best->cached && best->power == POWER_ON && !best->migration;

        if (tally.pending > 0 && !settled)
                return RESOLVE_WAIT;
        bool runs = tally.found > 0 && may_run(best), is_off = tally.found > 0 && resolve_is_off(best);
        if (!runs && (tally.missing > 0 || (tally.missing_hosts > 0 && !is_off)))
                return RESOLVE_UNREACHABLE;
        if (tally.found == 0)
                return RESOLVE_NOT_FOUND;

        *ret_index = tally.best;
        return RESOLVE_FOUND;
}

bool resolve_is_certain(const Lookup *lookups, size_t n) {
        Tally tally = tally_lookups(lookups, n);

        return tally.pending == 0 && tally.missing == 0 && tally.missing_hosts == 0;
}

void lookup_take_report(Lookup *lookup, const ResolveReport *report) {
        lookup->started_msec = report->started_msec;
        lookup->stopped_sec = report->stopped_sec;
        if (lookup->kind != LOOKUP_FOUND)
                return;
        lookup->migration = report->may_have_twin;
        lookup->saved = report->is_saved;
        lookup->has_just_stopped = report->has_just_stopped;
        lookup->is_arriving = report->is_arriving;
        lookup->is_executing = report->is_executing;
}

Lookup lookup_of_domain(const char *name, const char *uuid, const char *labels) {
        Lookup lookup = { .kind = LOOKUP_FOUND };

        COPY_STRING(lookup.name, name);
        COPY_STRING(lookup.uuid, uuid);
        COPY_STRING(lookup.labels, labels);
        return lookup;
}

const char *resolve_outcome_reason(ResolveOutcome outcome) {
        static const char *const reasons[] = {
                [RESOLVE_WAIT] = "no hypervisor answered in time",
                [RESOLVE_UNREACHABLE] = "a hypervisor does not answer, so the domain may be there",
                [RESOLVE_NOT_FOUND] = "no such domain",
                [RESOLVE_AMBIGUOUS] = "several domains match this target",
                [RESOLVE_TWICE] = "the domain is migrating, or running on two hosts",
                [RESOLVE_FOUND] = "found",
        };

        return reasons[outcome];
}
