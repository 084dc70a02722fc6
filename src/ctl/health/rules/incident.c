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

const Problem *incident_find(const Problems *all) {
        const Problem *silent = find_on_any_host(all, PROBLEM_PEER_UNREACHABLE),
                      *blocked = find_on_any_host(all, incident_blocked_kind(all));

        if (silent)
                return silent->root ?: silent;
        if (blocked)
                return blocked->root ?: find_first_failure(all) ?: blocked;
        return find_lost_host(all);
}
