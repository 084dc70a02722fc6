/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "request/decision.h"

static const Lookup running = { .kind = LOOKUP_FOUND, .power = POWER_ON },
                    local_disks = { .kind = LOOKUP_FOUND, .power = POWER_OFF },
                    shared = { .kind = LOOKUP_FOUND, .power = POWER_NOT_HERE },
                    saved = { .kind = LOOKUP_FOUND, .power = POWER_NOT_HERE, .saved = true };

static Lookup unresponsive(Listed listed) {
        return (Lookup){ .kind = LOOKUP_UNREACHABLE, .listed = listed };
}

static Decision request(Action action) {
        return (Decision){
                .action = action, .has_peers = true, .may_move = true, .deadline_usec = 30 * USEC_PER_SEC
        };
}

static Step locate(Decision *d, Lookup here, Lookup there) {
        there.other_host = true;
        const Lookup lookups[] = { here, there };
        Located l = { .lookups = lookups, .n = 2 };

        l.outcome = resolve_decide(lookups, l.n, &l.index);
        return decision_located(d, &l, 0);
}

Test(decision, local_disks_suffice_only_if_the_missing_peer_was_listed_without_the_domain) {
        for (Listed listed = LISTED_NOT; listed <= LISTED_RUNNING; listed++) {
                Decision d = request(ACTION_STATUS);

                cr_expect_eq(locate(&d, local_disks, unresponsive(listed)),
                        listed == LISTED_NOT ? STEP_REPLY_STATUS : STEP_LOCATE);
                if (listed == LISTED_NOT)
                        continue;
                cr_expect_eq(d.wait, WAIT_FOR_ALL);
                cr_expect_eq(locate(&d, local_disks, unresponsive(listed)), STEP_FAIL_UNREACHABLE);
                cr_expect_eq(d.index, 1);
        }
}

Test(decision, a_kill_is_not_enough_if_an_unresponsive_peer_was_running_the_domain) {
        Decision d = request(ACTION_REBOOT);

        cr_expect_eq(locate(&d, running, unresponsive(LISTED_RUNNING)), STEP_OPERATE);
        cr_expect_eq(d.action, ACTION_OFF);
        cr_expect_eq(decision_operated(&d, &(WorkerEvent){ .result = WORKER_OFF_PROVEN }, 0), STEP_VERIFY);
        cr_expect_eq(locate(&d, local_disks, unresponsive(LISTED_RUNNING)), STEP_FAIL_UNREACHABLE);

        d = request(ACTION_OFF);
        cr_expect_eq(locate(&d, running, unresponsive(LISTED_DEFINED)), STEP_OPERATE);
        cr_expect_eq(
                decision_operated(&d, &(WorkerEvent){ .result = WORKER_OFF_PROVEN }, 0), STEP_REPLY_RESULT);
}

Test(decision, a_domain_of_unknown_state_that_turns_out_to_be_stopped_is_looked_up_again) {
        const Lookup unknown = { .kind = LOOKUP_FOUND, .power = POWER_UNKNOWN };
        Decision d = request(ACTION_OFF);

        cr_expect_eq(locate(&d, shared, unknown), STEP_OPERATE);
        cr_expect_eq(
                decision_operated(&d, &(WorkerEvent){ .result = WORKER_FAILED, .power = POWER_NOT_HERE }, 0),
                STEP_RETRY);
        cr_expect_eq(locate(&d, shared, unknown), STEP_OPERATE);
        cr_expect_eq(
                decision_operated(&d, &(WorkerEvent){ .result = WORKER_FAILED, .power = POWER_NOT_HERE },
                        20 * USEC_PER_SEC),
                STEP_RETRY, "however long the worker has waited");
        cr_expect_eq(locate(&d, shared, shared), STEP_PROVE);

        d = request(ACTION_OFF);
        cr_expect_eq(locate(&d, unknown, unresponsive(LISTED_DEFINED)), STEP_OPERATE);
        cr_expect_eq(decision_operated(&d,
                             &(WorkerEvent){ .result = WORKER_ALREADY_OFF, .act.proof = "no-process" }, 0),
                STEP_RETRY);
        cr_expect_eq(locate(&d, local_disks, unresponsive(LISTED_DEFINED)), STEP_LOCATE,
                "the silent host may run its copy");
}

Test(decision, the_exit_of_a_leftover_process_does_not_cover_a_silent_host) {
        const WorkerEvent stopped = { .result = WORKER_ALREADY_OFF, .power = POWER_OFF },
                          started_later = { .result = WORKER_ALREADY_OFF, .power = POWER_ON };
        Decision d = request(ACTION_OFF);

        cr_expect_eq(locate(&d, running, unresponsive(LISTED_DEFINED)), STEP_OPERATE);
        cr_expect_eq(decision_operated(&d, &stopped, 20 * USEC_PER_SEC), STEP_RETRY);
        cr_expect_eq(locate(&d, local_disks, unresponsive(LISTED_DEFINED)), STEP_LOCATE);

        d = request(ACTION_OFF);
        cr_expect_eq(locate(&d, local_disks, unresponsive(LISTED_NOT)), STEP_OPERATE);
        cr_expect_eq(decision_operated(&d, &stopped, 0), STEP_REPLY_RESULT);

        d = request(ACTION_OFF);
        cr_expect_eq(locate(&d, running, shared), STEP_OPERATE);
        cr_expect_eq(decision_operated(&d, &started_later, 0), STEP_REPLY_RESULT);
}

Test(decision, the_proof_after_a_kill_has_its_own_time_for_retries) {
        Decision d = request(ACTION_OFF);

        cr_expect_eq(locate(&d, running, running), STEP_RETRY);
        cr_expect_eq(locate(&d, running, shared), STEP_OPERATE);
        cr_expect_eq(decision_operated(&d, &(WorkerEvent){ .result = WORKER_OFF_PROVEN }, 11 * USEC_PER_SEC),
                STEP_VERIFY);
        cr_expect_eq(decision_blocked(&d, 11 * USEC_PER_SEC), STEP_RETRY);
}

Test(decision, a_managed_save_image_is_removed_before_the_proof) {
        Decision d = request(ACTION_OFF);

        cr_expect_eq(locate(&d, shared, saved), STEP_OPERATE);
        cr_expect(d.discards && d.index == 1);
        cr_expect_eq(decision_operated(&d, &(WorkerEvent){ .result = WORKER_ALREADY_OFF }, 0), STEP_RETRY);
        cr_expect_eq(locate(&d, shared, shared), STEP_PROVE);

        d = request(ACTION_OFF);
        cr_expect_eq(locate(&d, saved, unresponsive(LISTED_NOT)), STEP_FAIL_UNREACHABLE);
}

Test(decision, a_copied_domain_needs_the_start_lock) {
        Decision d = request(ACTION_ON);

        cr_expect_eq(locate(&d, local_disks, local_disks), STEP_OPERATE);
        cr_expect_eq(d.lock, START_LOCK_LIVE_HOSTS);
        cr_expect_eq(decision_restart_lock(false, true), START_LOCK_LIVE_HOSTS);
        cr_expect_eq(decision_restart_lock(false, false), START_LOCK_NONE);
}

Test(decision, a_repeated_request_needs_only_the_hosts_that_its_first_attempt_needed) {
        Decision d = request(ACTION_REBOOT);

        cr_expect_eq(decision_repeated(&d, true), STEP_REPLY_OFF);

        d = request(ACTION_OFF);
        cr_expect_eq(decision_repeated(&d, false), STEP_VERIFY);
        cr_expect_eq(locate(&d, shared, unresponsive(LISTED_DEFINED)), STEP_REPLY_OFF);

        d = request(ACTION_OFF);
        cr_expect_eq(decision_repeated(&d, false), STEP_VERIFY);
        cr_expect_eq(locate(&d, shared, unresponsive(LISTED_RUNNING)), STEP_LOCATE);
        cr_expect_eq(locate(&d, shared, unresponsive(LISTED_RUNNING)), STEP_FAIL_UNREACHABLE);

        d = request(ACTION_REBOOT);
        cr_expect_eq(decision_repeated(&d, false), STEP_VERIFY);
        cr_expect_eq(locate(&d, shared, running), STEP_OPERATE, "a second instance");
        cr_expect_eq(d.action, ACTION_OFF);
}

Test(decision, a_reboot_whose_start_is_slow_is_answered_like_a_completed_one) {
        const WorkerEvent starting = { .result = WORKER_OFF_PROVEN, .power = POWER_ON };
        Decision d = request(ACTION_REBOOT);

        cr_expect_eq(locate(&d, running, shared), STEP_OPERATE);
        d.needs_proof = true;
        cr_expect_eq(decision_operated(&d, &starting, 0), STEP_REPLY_RESULT);
}

Test(decision, a_kill_needs_a_proof_if_another_host_has_an_image_unless_the_restart_took_its_lock) {
        Decision d = request(ACTION_REBOOT);

        cr_assert_eq(locate(&d, running, saved), STEP_OPERATE);
        cr_expect_eq(d.action, ACTION_REBOOT);
        cr_expect_eq(
                decision_operated(&d, &(WorkerEvent){ .result = WORKER_REBOOTED }, 0), STEP_REPLY_RESULT);
        cr_expect_eq(
                decision_operated(&d, &(WorkerEvent){ .result = WORKER_OFF_START_FAILED }, 0), STEP_VERIFY);
        cr_expect_eq(locate(&d, shared, saved), STEP_OPERATE);
        cr_expect(d.discards && d.index == 1);

        d = request(ACTION_OFF);
        cr_assert_eq(locate(&d, running, unresponsive(LISTED_SAVED)), STEP_OPERATE);
        cr_expect_eq(decision_operated(&d, &(WorkerEvent){ .result = WORKER_OFF_PROVEN }, 0), STEP_VERIFY);
        cr_expect_eq(locate(&d, shared, unresponsive(LISTED_SAVED)), STEP_FAIL_UNREACHABLE);
}

Test(decision, only_a_fence_waits_for_a_lost_host_and_only_until_its_deadline) {
        const Lookup lost = { .kind = LOOKUP_UNREACHABLE, .listed = LISTED_RUNNING, .unresponsive = true };

        for (Action action = 0; action < _ACTION_MAX; action++) {
                bool is_fence = action == ACTION_OFF || action == ACTION_REBOOT;
                Decision d = request(action);

                cr_expect_eq(locate(&d, shared, lost), is_fence ? STEP_RETRY : STEP_FAIL_UNREACHABLE);
                d.deadline_usec = USEC_PER_SEC;
                cr_expect_eq(locate(&d, shared, lost), STEP_FAIL_UNREACHABLE);
        }
}
