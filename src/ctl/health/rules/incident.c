/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/rules/incident.h"

static const Problem *find_on_any_host(const Problems *all, ProblemKey kind) {
        for (size_t i = 0; i < all->n; i++)
                if (all->list[i]->kind == kind)
                        return all->list[i];
        return NULL;
}

static const Problem *find_first_failure(const Problems *all) {
        for (size_t i = 0; i < all->n; i++)
                if (all->list[i]->severity == SEVERITY_FAIL && !all->list[i]->root)
                        return all->list[i];
        return NULL;
}

static const Problem *find_lost_host(const Problems *all) {
        for (size_t i = 0; i < all->n; i++)
                if (all->list[i]->kind == PROBLEM_PEER_DOWN &&
                        all->list[i]->key != PROBLEM_PEER_DOWN_MAINTENANCE)
                        return all->list[i];
        return NULL;
}

ProblemKey incident_blocked_kind(const Problems *all) {
        return find_on_any_host(all, PROBLEM_FENCE_WAITING) ? PROBLEM_FENCE_WAITING
                                                            : PROBLEM_LAST_FENCE_FAILED;
}

/* A failed attempt whose cause has gone blocks nothing, although its warning stays until the next fence. */
static const Problem *find_cause_of_failed_fence(const Problems *all) {
        for (size_t i = 0; i < all->n; i++) {
                const Problem *p = all->list[i];

                if (p->kind == PROBLEM_LAST_FENCE_FAILED && (p->root || p->severity == SEVERITY_FAIL))
                        return p->root ?: p;
        }
        return NULL;
}

const Problem *incident_find(const Problems *all) {
        const Problem *silent = find_on_any_host(all, PROBLEM_PEER_UNREACHABLE),
                      *waiting = find_on_any_host(all, PROBLEM_FENCE_WAITING);

        if (silent)
                return silent->root ?: silent;
        if (waiting)
                return waiting->root ?: find_first_failure(all) ?: waiting;
        return find_cause_of_failed_fence(all) ?: find_lost_host(all);
}
