/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "guests/callback-rule.h"

#define FIRST_USEC    (100 * USEC_PER_SEC)
#define INTERVAL_USEC (2 * USEC_PER_SEC)

/* copy: counts from 1. */
static CallbackDecision decide(CallbackFacts facts, unsigned copy, uint64_t age_usec) {
        uint64_t arrival_usec = FIRST_USEC + (copy - 1) * INTERVAL_USEC;

        return callback_decide(&facts, FIRST_USEC, (CopyTime){ copy < 4 ? copy - 1 : 3, arrival_usec },
                arrival_usec + age_usec);
}

static CallbackStep step(CallbackFacts facts, unsigned copy, uint64_t age_usec) {
        return decide(facts, copy, age_usec).step;
}

static unsigned answered_copy(CallbackFacts facts) {
        unsigned copy = 1;

        while (step(facts, copy, 0) == CALLBACK_YIELD)
                if (++copy > 4)
                        cr_assert_fail("every host answers in the end");
        if (step(facts, copy, 0) != CALLBACK_NOW)
                cr_assert_fail("copy %u is neither answered nor ignored", copy);
        return copy;
}

static CallbackFacts connected(Prospect prospect, RequesterPlace requester) {
        return (CallbackFacts){
                .prospect = prospect, .requester = requester, .has_peers = true, .has_target = true
        };
}

/* Each of the low five bits of flags stands for a fact. */
static CallbackFacts any_host(Prospect prospect, unsigned flags) {
        return (CallbackFacts){ .prospect = prospect,
                .requester = flags & 1 ? REQUESTER_HERE : REQUESTER_ELSEWHERE,
                .has_peers = flags & 2,
                .has_silent_peer = flags & 4,
                .has_target = flags & 8,
                .may_share_address = flags & 16 };
}

Test(callback_rule, rounds_count_copies_that_are_a_second_apart) {
        static const struct {
                unsigned interval_msec, rounds[4];
        } table[] = { { 2000, { 0, 1, 2, 3 } }, { 5000, { 0, 1, 2, 3 } }, { 500, { 0, 0, 1, 1 } },
                { 0, { 0, 0, 0, 0 } } };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Round round = {};

                for (unsigned n = 0; n < 4; n++) {
                        round = round_after(round, FIRST_USEC + n * USEC_PER_MSEC * table[i].interval_msec);
                        cr_expect_eq(round.number, table[i].rounds[n], "row %zu, copy %u", i, n);
                }
        }
}

Test(callback_rule, a_host_that_could_say_yes_answers_before_one_that_would_wait_or_refuse) {
        unsigned n_wrong = 0;

        for (unsigned flags = 0; flags < 32; flags++)
                for (unsigned other_flags = 0; other_flags < 32; other_flags++)
                        for (Prospect yes = PROSPECT_RUNS_HERE; yes <= PROSPECT_STOPPED; yes++)
                                for (Prospect no = PROSPECT_WAITS; no <= PROSPECT_REFUSES; no++)
                                        n_wrong += answered_copy(any_host(yes, flags)) >=
                                                   answered_copy(any_host(no, other_flags));
        cr_expect_eq(n_wrong, 0);
}

Test(callback_rule, a_host_that_would_wait_answers_before_one_that_would_refuse) {
        const CallbackFacts alone = { .prospect = PROSPECT_REFUSES },
                            beside_others = { .prospect = PROSPECT_REFUSES, .may_share_address = true };

        cr_expect_eq(answered_copy(connected(PROSPECT_WAITS, REQUESTER_ELSEWHERE)), 3);
        cr_expect_eq(answered_copy(connected(PROSPECT_REFUSES, REQUESTER_HERE)), 4);
        cr_expect_eq(answered_copy(beside_others), 4);
        cr_expect_eq(answered_copy(alone), 3);
}

Test(callback_rule, of_connected_hosts_only_that_of_the_requester_answers_at_once) {
        CallbackFacts cut_off = connected(PROSPECT_RUNS_HERE, REQUESTER_ELSEWHERE);

        for (Prospect prospect = PROSPECT_RUNS_HERE; prospect <= PROSPECT_SERVES; prospect++) {
                cr_expect_eq(answered_copy(connected(prospect, REQUESTER_HERE)), 1);
                cr_expect_eq(answered_copy(connected(prospect, REQUESTER_ELSEWHERE)), 2);
        }
        cr_expect_eq(answered_copy(connected(PROSPECT_STOPPED, REQUESTER_HERE)), 2,
                "a host that is not connected may run it");
        cut_off.has_silent_peer = true;
        cr_expect_eq(answered_copy(cut_off), 2, "the silent peer may be a third host");
        cr_expect_gt(answered_copy(connected(PROSPECT_WAITS, REQUESTER_HERE)), answered_copy(cut_off),
                "a host that cannot forward the request comes later");
}

Test(callback_rule, the_own_host_of_a_guest_prefers_its_address_that_is_a_source) {
        cr_expect_eq(answered_copy((CallbackFacts){ true, PROSPECT_SERVES }), 1);
        cr_expect_eq(answered_copy((CallbackFacts){ true, PROSPECT_REFUSES }), 2);
}

Test(callback_rule, waits_only_for_a_fact_that_matters) {
        cr_expect_eq(step(connected(PROSPECT_PENDING, REQUESTER_HERE), 1, 0), CALLBACK_WAIT);
        cr_expect_eq(step(connected(PROSPECT_SERVES, REQUESTER_PENDING), 1, 0), CALLBACK_WAIT);
        cr_expect_eq(step(connected(PROSPECT_RUNS_HERE, REQUESTER_PENDING), 2, 0), CALLBACK_NOW);
        cr_expect_eq(step(connected(PROSPECT_REFUSES, REQUESTER_PENDING), 1, 0), CALLBACK_YIELD);
        cr_expect_eq(
                step(connected(PROSPECT_PENDING, REQUESTER_PENDING), 4, 0), CALLBACK_NOW, "a hung libvirt");
}

Test(callback_rule, no_host_calls_back_once_the_next_copy_is_due) {
        for (Prospect prospect = 0; prospect < _PROSPECT_MAX; prospect++)
                for (unsigned flags = 0; flags < 64; flags++)
                        for (unsigned copy = 1; copy <= 5; copy++) {
                                CallbackFacts facts = any_host(prospect, flags);

                                facts.is_local_only = flags & 32;
                                cr_assert_neq(step(facts, copy, INTERVAL_USEC), CALLBACK_NOW);
                        }
}

Test(callback_rule, a_host_that_competes_calls_back_at_once_or_not_at_all) {
        const CallbackFacts list = { .prospect = PROSPECT_SERVES }, own = { .prospect = PROSPECT_RUNS_HERE };

        cr_expect_eq(step(list, 1, CALLBACK_AGE_USEC), CALLBACK_NOW);
        cr_expect_eq(step(list, 1, CALLBACK_AGE_USEC + 1), CALLBACK_TOO_LATE);
        cr_expect_eq(step(own, 1, CALLBACK_SOLE_AGE_USEC), CALLBACK_NOW);
        cr_expect_eq(step((CallbackFacts){ .prospect = PROSPECT_ENDED_HERE }, 1, CALLBACK_SOLE_AGE_USEC),
                CALLBACK_NOW);
        cr_expect_eq(step(own, 2, CALLBACK_AGE_USEC + 1), CALLBACK_TOO_LATE,
                "other hosts answer the second copy");
        cr_expect_eq(step(connected(PROSPECT_RUNS_HERE, REQUESTER_HERE), 1, CALLBACK_AGE_USEC + 1),
                CALLBACK_TOO_LATE);
}

Test(callback_rule, the_winner_keeps_the_agent_until_no_other_callback_can_come) {
        const CallbackFacts list = { .prospect = PROSPECT_SERVES }, own = { .prospect = PROSPECT_RUNS_HERE };

        cr_expect_gt(decide(list, 1, 0).contested_usec, decide(list, 1, 0).deadline_usec);
        cr_expect_gt(decide(own, 2, 0).contested_usec, decide(own, 2, 0).deadline_usec);
        cr_expect_neq(decide(connected(PROSPECT_SERVES, REQUESTER_OUTSIDE), 1, 0).contested_usec, 0,
                "it may have a host after all");
        cr_expect_eq(decide(own, 1, 0).contested_usec, 0);
        cr_expect_eq(decide(connected(PROSPECT_SERVES, REQUESTER_HERE), 1, 0).contested_usec, 0);
        cr_expect_eq(decide((CallbackFacts){ .prospect = PROSPECT_SERVES, .is_bound = true }, 1, 0)
                             .contested_usec,
                0);
}

Test(callback_rule, a_host_that_is_always_slow_serves_an_agent_that_keeps_asking) {
        CallbackFacts facts = { .prospect = PROSPECT_SERVES };

        while (step(facts, facts.n_misses + 1, 5 * USEC_PER_SEC) == CALLBACK_TOO_LATE)
                cr_assert_lt(facts.n_misses++, 3);
}

Test(callback_rule, a_reply_that_is_bound_to_its_request_may_be_late) {
        cr_expect_eq(
                step((CallbackFacts){ .prospect = PROSPECT_SERVES, .is_bound = true }, 1, 10 * USEC_PER_SEC),
                CALLBACK_NOW);
}

Test(callback_rule, a_host_that_yields_such_a_request_waits_instead) {
        const CallbackFacts stopped = { .prospect = PROSPECT_STOPPED, .is_bound = true },
                            unknown = { .prospect = PROSPECT_REFUSES, .is_bound = true };
        const CallbackDecision first =
                callback_decide(&stopped, FIRST_USEC, (CopyTime){ 0, FIRST_USEC }, FIRST_USEC);

        cr_expect(first.step == CALLBACK_WAIT && first.deadline_usec == FIRST_USEC + USEC_PER_SEC);
        cr_expect_eq(step(stopped, 1, 1200 * USEC_PER_MSEC), CALLBACK_WAIT,
                "the target's host may have waited a second for libvirt");
        cr_expect_eq(step(stopped, 1, 1500 * USEC_PER_MSEC), CALLBACK_NOW);
        cr_expect_eq(step(unknown, 1, USEC_PER_SEC), CALLBACK_WAIT);
        cr_expect_eq(step(unknown, 1, 2 * USEC_PER_SEC), CALLBACK_NOW);
}
