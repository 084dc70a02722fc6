/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "guests/callback-rule.h"

#define FIRST_USEC    (100 * USEC_PER_SEC)
#define INTERVAL_USEC (2 * USEC_PER_SEC)

/* copy: counts from 1. */
static CallbackStep step(CallbackFacts facts, unsigned copy, uint64_t age_usec) {
        uint64_t arrival_usec = FIRST_USEC + (copy - 1) * INTERVAL_USEC;

        return callback_decide(&facts, FIRST_USEC, (CopyTime){ copy < 3 ? copy - 1 : 2, arrival_usec },
                arrival_usec + age_usec)
                .step;
}

static unsigned answered_copy(CallbackFacts facts) {
        unsigned copy = 1;

        while (step(facts, copy, 0) == CALLBACK_YIELD)
                cr_assert_lt(copy++, 3, "every host answers in the end");
        cr_assert_eq(step(facts, copy, 0), CALLBACK_NOW);
        return copy;
}

static CallbackFacts connected(TargetPlace target, RequesterPlace requester, bool is_first_host) {
        return (CallbackFacts){
                .target = target, .requester = requester, .has_peers = true, .is_first_host = is_first_host
        };
}

Test(callback_rule, rounds_count_copies_that_are_a_second_apart) {
        static const struct {
                unsigned interval_msec, rounds[4];
        } table[] = { { 2000, { 0, 1, 2, 2 } }, { 5000, { 0, 1, 2, 2 } }, { 500, { 0, 0, 1, 1 } },
                { 0, { 0, 0, 0, 0 } } };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Round round = {};

                for (unsigned n = 0; n < 4; n++) {
                        round = round_after(round, FIRST_USEC + n * USEC_PER_MSEC * table[i].interval_msec);
                        cr_expect_eq(round.number, table[i].rounds[n], "row %zu, copy %u", i, n);
                }
        }
}

Test(callback_rule, of_connected_hosts_only_that_of_the_requester_answers_at_once) {
        for (TargetPlace target = TARGET_NONE; target <= TARGET_RUNS_ON_PEER; target++) {
                cr_expect_eq(answered_copy(connected(target, REQUESTER_HERE, false)), 1);
                cr_expect_gt(answered_copy(connected(target, REQUESTER_ELSEWHERE, true)), 1);
        }
        cr_expect_eq(answered_copy(connected(TARGET_STOPPED, REQUESTER_HERE, true)), 2,
                "a host that is not connected may run it");
}

Test(callback_rule, one_other_connected_host_answers_the_second_copy) {
        CallbackFacts cut_off = connected(TARGET_RUNS_HERE, REQUESTER_ELSEWHERE, false);

        cr_expect_eq(answered_copy(connected(TARGET_RUNS_HERE, REQUESTER_ELSEWHERE, false)), 2);
        cr_expect_eq(answered_copy(connected(TARGET_RUNS_ON_PEER, REQUESTER_ELSEWHERE, true)), 3);
        cr_expect_eq(answered_copy(connected(TARGET_NONE, REQUESTER_ELSEWHERE, true)), 2);
        cr_expect_eq(answered_copy(connected(TARGET_NONE, REQUESTER_ELSEWHERE, false)), 3);
        cut_off.has_silent_peer = true;
        cr_expect_eq(answered_copy(cut_off), 1, "the requester's host may be unable to forward it");
}

Test(callback_rule, waits_only_for_a_fact_that_matters) {
        cr_expect_eq(step(connected(TARGET_PENDING, REQUESTER_HERE, true), 1, 0), CALLBACK_WAIT);
        cr_expect_eq(step(connected(TARGET_NONE, REQUESTER_PENDING, true), 1, 0), CALLBACK_WAIT);
        cr_expect_eq(step(connected(TARGET_RUNS_HERE, REQUESTER_PENDING, true), 2, 0), CALLBACK_NOW);
        cr_expect_eq(step(connected(TARGET_UNKNOWN, REQUESTER_PENDING, true), 1, 0), CALLBACK_YIELD);
        cr_expect_eq(step(connected(TARGET_PENDING, REQUESTER_PENDING, false), 3, 0), CALLBACK_NOW,
                "a hung libvirt");
}

Test(callback_rule, no_host_calls_back_once_the_next_copy_is_due) {
        for (TargetPlace target = 0; target < _TARGET_PLACE_MAX; target++)
                for (unsigned flags = 0; flags < 8; flags++)
                        for (unsigned copy = 1; copy <= 4; copy++) {
                                const CallbackFacts facts = { flags & 1, target,
                                        flags & 2 ? REQUESTER_HERE : REQUESTER_ELSEWHERE, flags & 4 };

                                cr_expect_neq(step(facts, copy, INTERVAL_USEC), CALLBACK_NOW);
                        }
}

Test(callback_rule, a_host_that_competes_calls_back_at_once_or_not_at_all) {
        const CallbackFacts list = { .target = TARGET_NONE }, own = { .target = TARGET_RUNS_HERE };

        cr_expect_eq(step(list, 1, CALLBACK_AGE_USEC), CALLBACK_NOW);
        cr_expect_eq(step(list, 1, CALLBACK_AGE_USEC + 1), CALLBACK_TOO_LATE);
        cr_expect_eq(step(own, 1, CALLBACK_SOLE_AGE_USEC), CALLBACK_NOW);
        cr_expect_eq(step(own, 2, CALLBACK_AGE_USEC + 1), CALLBACK_TOO_LATE,
                "other hosts answer the second copy");
        cr_expect_eq(step(connected(TARGET_RUNS_HERE, REQUESTER_HERE, true), 1, CALLBACK_AGE_USEC + 1),
                CALLBACK_TOO_LATE);
}

Test(callback_rule, a_host_that_is_always_slow_serves_an_agent_that_keeps_asking) {
        CallbackFacts facts = { .target = TARGET_NONE };

        while (step(facts, facts.n_misses + 1, 5 * USEC_PER_SEC) == CALLBACK_TOO_LATE)
                cr_assert_lt(facts.n_misses++, 3);
}

Test(callback_rule, a_reply_that_is_bound_to_its_request_may_be_late) {
        cr_expect_eq(step((CallbackFacts){ .target = TARGET_NONE, .is_bound = true }, 1, 10 * USEC_PER_SEC),
                CALLBACK_NOW);
}

Test(callback_rule, a_host_that_yields_such_a_request_waits_instead) {
        const CallbackFacts stopped = { .target = TARGET_STOPPED, .is_bound = true },
                            unknown = { .target = TARGET_UNKNOWN, .is_bound = true };
        const CallbackDecision first =
                callback_decide(&stopped, FIRST_USEC, (CopyTime){ 0, FIRST_USEC }, FIRST_USEC);

        cr_expect(first.step == CALLBACK_WAIT && first.deadline_usec == FIRST_USEC + USEC_PER_SEC);
        cr_expect_eq(step(stopped, 1, USEC_PER_SEC), CALLBACK_NOW);
        cr_expect_eq(step(unknown, 1, USEC_PER_SEC), CALLBACK_WAIT);
        cr_expect_eq(step(unknown, 1, 2 * USEC_PER_SEC), CALLBACK_NOW);
}
