/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Since when each open request has kept its cluster waiting. Pacemaker repeats a fence that has failed, so that is the first attempt. */

#include "health/sources/sources.h"
#include "journal/fences.h"

/* Between two attempts of one fence. */
#define GAP_USEC (60 * USEC_PER_SEC)
/* An ordinary fence is over by then. */
#define SHOWN_USEC (5 * USEC_PER_SEC)

static uint64_t find_first_attempt(
        const HostFacts *f, const WaitingFence *fence, const FenceAttempt *attempts, size_t n) {
        uint64_t since_usec = fence->since_usec;

        for (size_t i = 0; i < n && attempts[i].usec + GAP_USEC >= since_usec; i++) {
                if (!streq(facts_attempt_target(f, &attempts[i]), fence->target))
                        continue;
                if (!attempts[i].has_failed)
                        break;
                if (streq(attempts[i].requester, fence->requester))
                        since_usec = min_usec(since_usec, attempts[i].began_usec);
        }
        return since_usec;
}

/* A guest may ask over several devices at once. */
static WaitingFence *find_same(const ExecutorFacts *e, size_t n, const WaitingFence *fence) {
        for (size_t i = 0; i < n; i++)
                if (streq(e->waiting[i].requester, fence->requester) &&
                        streq(e->waiting[i].target, fence->target))
                        return &e->waiting[i];
        return NULL;
}

void gather_waiting(Gathering *g) {
        const HostFacts *f = &g->facts;
        ExecutorFacts *e = &g->facts.executor;
        size_t n_attempts = 0, n = 0;

        if (e->n_waiting == 0)
                return;
        _cleanup_free_ FenceAttempt *attempts =
                history_read_attempts(gathering_history(g), f->now_usec, &n_attempts);
        for (size_t i = 0; i < e->n_waiting; i++) {
                WaitingFence fence = e->waiting[i];
                const MemberFacts *member = facts_find_member(f, fence.target);

                fence.target = member ? member->name : fence.target;
                fence.since_usec = find_first_attempt(f, &fence, attempts, n_attempts);
                fence.since_text = gathering_format_time(g, fence.since_usec);
                WaitingFence *same = find_same(e, n, &fence);
                if (same && fence.since_usec < same->since_usec)
                        *same = fence;
                else if (!same && fence.since_usec + SHOWN_USEC <= f->now_usec)
                        e->waiting[n++] = fence;
        }
        e->n_waiting = n;
}
