/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The fences for which a cluster is waiting. */

#include "health/rules/rules.h"

static char *describe_wait(const WaitingFence *fence) {
        switch (fence->wait) {
        case WAIT_ANSWER:
                return text_format("an answer from %s", fence->backend);
        case WAIT_LOOKUP:
                return text_format("the lookup of that domain");
        case WAIT_OPERATION:
                return text_format("%s to stop or start that domain", fence->backend);
        case WAIT_PROOF:
                return text_format("proof that no other host runs that domain");
        default:
                return text_format("%s", fence->wait_text);
        }
}

void judge_waiting(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (size_t i = 0; i < f->executor.n_waiting; i++) {
                const WaitingFence *fence = &f->executor.waiting[i];
                _cleanup_free_ char *wait = describe_wait(fence);

                problem_add(out,
                        fence->wait == WAIT_ANSWER ? PROBLEM_FENCE_WAITING_ANSWER : PROBLEM_FENCE_WAITING,
                        fence->target, "requester", fence->requester, "since", fence->since_text, "wait",
                        wait);
        }
}
