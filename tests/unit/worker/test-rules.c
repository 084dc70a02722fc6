/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Each case is a line of the worker's trace. The result is a step or a standing, and then the cause, if there is one. */

#include <criterion/criterion.h>
#include <stdio.h>

#include "gate/start-rule.h"
#include "rules-line.h"

typedef enum Rule { RULE_KILL, RULE_STATUS, RULE_ON, RULE_LIST, RULE_ABSENCE, RULE_PREDICTION } Rule;

enum { RESULT_SIZE = 128 };

static void describe(const char *word, Cause cause, char ret[static RESULT_SIZE]) {
        (void) snprintf(
                ret, RESULT_SIZE, "%s%s%s", word, cause ? " " : "", cause ? cause_to_string(cause) : "");
}

static void evaluate(Rule rule, const RulesInput *input, char ret[static RESULT_SIZE]) {
        Evaluation e = { &input->site, &input->facts };

        if (rule == RULE_KILL) {
                /* A wait has just begun. */
                uint64_t now_usec = input->progress.settling_usec ?: USEC_PER_SEC;
                const KillRequest request = { .deadline_usec = now_usec + 30 * USEC_PER_SEC };
                const KillStep step = kill_decide(&e, &request, input->progress, now_usec);

                describe(step_kind_to_string(step.kind), step.cause, ret);
        } else if (rule == RULE_STATUS) {
                const Knowledge knowledge = domain_assess(&e, PURPOSE_STATUS);

                describe(standing_to_string(knowledge.standing), knowledge.cause, ret);
        } else if (rule == RULE_ON) {
                static const char *const permits[_PERMIT_MAX] = { NULL, "lock", "kill", "disks",
                        "only-host" };
                const StartBasis basis = domain_assess_start(&e, false);
                const PermitFacts facts = { input->site.has_peers, input->site.is_only_host,
                        basis.has_local_disks };

                describe(basis.knowledge.standing == STANDING_OFF
                                 ? permits[start_choose_permit(&facts)]
                                 : standing_to_string(basis.knowledge.standing),
                        basis.knowledge.cause, ret);
        } else if (rule == RULE_LIST)
                describe(domain_is_listed_as_running(&e) ? "running" : "stopped", CAUSE_NONE, ret);
        else {
                Cause cause = rule == RULE_ABSENCE ? domain_absence(&e, (AbsenceQuestion){ .fences = true })
                                                   : kill_predict(&e);

                describe(cause ? "no" : "yes", cause, ret);
        }
        if (e.missing != SOURCE_NONE)
                (void) snprintf(ret, RESULT_SIZE, "a request for source %d", (int) e.missing);
}

static void expect(Rule rule, const char *text) {
        char result[RESULT_SIZE], again[RULES_LINE_SIZE];
        RulesLine line;

        cr_assert_eq(rules_line_parse(text, &line), 0, "%s", text);
        evaluate(rule, &line.input, result);
        rules_line_format(&line.input.site, &line.input.facts,
                line.has_progress ? &line.input.progress : NULL, result, again);
        cr_expect_str_eq(again, text, "\nwanted %s\n   got %s", text, again);
}

Test(rules, off_needs_the_exit_of_every_process) {
        expect(RULE_KILL,
                "method=pidfd observed=exit exit=running outcome=exited granted=yes stage=after-destroy was=running -> fail not-exited");
        expect(RULE_KILL,
                "method=pidfd observed=exit exit=none outcome=exited granted=yes stage=after-destroy was=running -> record-end");
        expect(RULE_KILL,
                "method=pidfd observed=exit exit=running outcome=done granted=yes stage=after-signal -> fail not-exited");
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,processes lookup=found condition=shut-off processes=running stage=examining -> wait leftover");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,processes lookup=found condition=shut-off processes=running -> running leftover");
        expect(RULE_ABSENCE,
                "method=pidfd observed=libvirt,image,processes,markers lookup=found condition=shut-off image=no processes=running hook=yes -> no leftover");
}

Test(rules, a_domain_is_already_on_only_with_a_process) {
        expect(RULE_ON,
                "method=pidfd observed=libvirt,pid-file lookup=found condition=running emulator=booted -> running");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,pid-file,processes lookup=found condition=running processes=running -> running");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,status,pid-file,processes lookup=found condition=running status=yes emulator=exited processes=none -> unknown cleanup");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,status,pid-file,processes lookup=found condition=running processes=none -> unknown cleanup");
}

Test(rules, on_leaves_the_wait_for_a_cleanup_to_the_start) {
        expect(RULE_ON,
                "method=pidfd observed=libvirt,persistence,status,log,pid-file,processes,markers,storage lookup=found condition=running persistent=yes status=yes activity=quiet log=here emulator=exited processes=none local=yes -> disks");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,persistence,definition,status,log,pid-file,processes,markers,starts,storage persistent=yes definition=found status=yes activity=quiet log=here emulator=exited processes=none start=no local=yes -> disks");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,persistence,status,log,pid-file,processes,markers lookup=found condition=running persistent=yes status=yes activity=quiet log=departed emulator=exited processes=none -> elsewhere departed");
        /* The saved definition is that of an earlier instance. */
        expect(RULE_ON,
                "method=pidfd observed=libvirt,persistence,status,pid-file,processes,intent lookup=found condition=running persistent=no status=yes activity=quiet emulator=exited processes=none -> undefined undefined");
}

Test(rules, only_a_shared_guest_depends_on_only_host) {
        expect(RULE_ON,
                "method=pidfd only-host=yes observed=libvirt,log,processes,markers,storage lookup=found condition=shut-off log=here processes=none -> only-host");
        expect(RULE_ON,
                "method=pidfd only-host=yes observed=libvirt,log,processes,markers,storage lookup=found condition=shut-off log=here processes=none local=yes -> disks");
}

Test(rules, the_log_shows_a_departure_that_the_hook_has_missed) {
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers lookup=found condition=shut-off log=departed processes=none -> elsewhere departed");
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,log,processes,markers lookup=found condition=shut-off log=migration processes=none stage=examining -> fail-elsewhere unwatched-migration");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers,storage lookup=found condition=shut-off processes=none local=yes -> elsewhere log-unknown");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers,storage lookup=found condition=shut-off log=here processes=none local=yes -> off");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers,storage lookup=found condition=shut-off log=migration log-accounted=yes processes=none local=yes -> off");
}

Test(rules, a_quiet_domain_needs_no_libvirt) {
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,status,target status=yes activity=quiet can-signal=yes status-pid=7 target=alive target-pid=7 granted=yes stage=quiet -> signal");
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,status,target status=yes activity=migration can-signal=yes status-pid=7 target=alive target-pid=7 granted=yes stage=quiet -> need-libvirt not-quiet");
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,status,target status=yes activity=quiet can-signal=yes status-pid=8 target=alive target-pid=7 granted=yes stage=quiet -> need-libvirt unidentified");
}

Test(rules, a_snapshot_does_not_delay_the_kill) {
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,job,status,log,target,markers lookup=found condition=paused-save status=yes activity=quiet status-job=snapshot log=here target=alive granted=yes stage=quiet -> destroy-quiet");
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,job,status,log,target,markers lookup=found condition=paused-save status=yes activity=save status-job=other log=here target=alive granted=yes stage=quiet -> destroy");
}

/* For a request that has just arrived, and waits for `timeout_usec`. */
static uint64_t abort_wait_usec(const char *condition, uint64_t timeout_usec) {
        const uint64_t now_usec = USEC_PER_SEC;
        const KillRequest request = { .deadline_usec = now_usec + timeout_usec,
                .requester_deadline_usec = now_usec + timeout_usec };
        char text[RULES_LINE_SIZE];
        RulesLine line;

        (void) snprintf(text, sizeof(text),
                "method=pidfd observed=libvirt,job,status,log,target lookup=found condition=%s job=out status=yes activity=migration status-job=out log=migration log-mark=1 target=alive granted=yes stage=ordered origin=boot -> abort",
                condition);
        cr_assert_eq(rules_line_parse(text, &line), 0, "%s", text);
        Evaluation e = { &line.input.site, &line.input.facts };
        const KillStep step = kill_decide(&e, &request, line.input.progress, now_usec);
        cr_assert(e.missing == SOURCE_NONE && step.kind == STEP_ABORT, "%s", text);
        return step.answer_deadline_usec > 0 ? step.answer_deadline_usec - now_usec : 0;
}

Test(rules, an_abort_is_awaited_as_long_as_the_kill_would_wait_without_it) {
        cr_expect_eq(abort_wait_usec("running", 20 * USEC_PER_SEC), 0);
        cr_expect_eq(abort_wait_usec("paused", 20 * USEC_PER_SEC), 6 * USEC_PER_SEC);
        cr_expect_eq(abort_wait_usec("paused", 3 * USEC_PER_SEC), 3 * USEC_PER_SEC - KILL_REPLY_MARGIN_USEC);
        cr_expect_eq(abort_wait_usec("paused-migration", 20 * USEC_PER_SEC),
                20 * USEC_PER_SEC - KILL_REPLY_MARGIN_USEC);
}

Test(rules, only_an_early_abort_explains_a_resumed_migration) {
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,log lookup=found condition=running-cancelled log=migration log-mark=5 stopped=yes resumed=yes granted=yes stage=after-await-stop abort=early was=running-cancelled mark=5 -> record-end");
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,image,log lookup=not-found log=migration log-mark=6 stopped=yes resumed=yes granted=yes stage=after-await-stop abort=early was=running-cancelled mark=5 -> fail split-brain");
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,image,log lookup=not-found log=migration log-mark=5 stopped=yes resumed=yes granted=yes stage=after-await-stop abort=accepted was=running-cancelled mark=5 -> fail split-brain");
        expect(RULE_PREDICTION,
                "method=pidfd observed=libvirt lookup=found condition=running-cancelled -> no would-split");
}

Test(rules, off_status_and_list_agree_on_a_transient_domain_that_we_have_killed) {
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,log,processes,markers,intent lookup=not-found log=here processes=none marker=stopped-here intent=local-kill stage=examining -> succeed");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers,intent lookup=not-found log=here processes=none marker=stopped-here intent=local-kill -> off own-kill");
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,intent lookup=not-found stage=examining -> fail-undefined undefined");
        expect(RULE_LIST, "method=pidfd observed=libvirt,status status=no -> stopped");
}

Test(rules, an_earlier_kill_does_not_cover_a_domain_that_had_the_name_since_and_has_left) {
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,log,processes,markers,intent lookup=not-found log=departed log-mark=2 processes=none marker=stopped-here hook=yes intent=local-kill stage=examining -> fail-undefined undefined");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers,intent lookup=not-found log=departed log-mark=2 processes=none marker=stopped-here hook=yes intent=local-kill -> elsewhere killed-shared");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers,intent lookup=not-found processes=none marker=stopped-here hook=yes intent=local-kill -> elsewhere killed-shared");
}

Test(rules, only_a_silent_libvirt_is_blamed) {
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,daemon,definition,status,pid-file,processes,starts daemon=yes definition=found status=no processes=none start=no -> unknown libvirt-busy");
        expect(RULE_STATUS, "method=pidfd observed=libvirt lookup=found condition=running -> running");
}

Test(rules, the_files_are_quiet_again_after_an_aborted_migration_or_a_rotation) {
        DomainFiles files = { PRESENCE_YES, { "running", "booted", .complete = true }, .status_usec = 20,
                .log = { true, .start_usec = 1, .migration_usec = 10 } };

        cr_expect_eq(files_activity(&files), ACTIVITY_QUIET);
        files.status_usec = 5;
        cr_expect_eq(files_activity(&files), ACTIVITY_MIGRATION);
        files.log = (LogInstance){ .is_read = true };
        cr_expect_eq(files_activity(&files), ACTIVITY_UNKNOWN);
        files.has_space = true;
        cr_expect_eq(files_activity(&files), ACTIVITY_QUIET);
}

Test(rules, every_value_has_a_name) {
        const RulesField *field;

        for (size_t i = 0; (field = rules_field(i)); i++)
                for (size_t value = 0; value < field->n_values; value++)
                        cr_expect(field->values[value], "%s=%zu", field->name, value);
}

Test(rules, a_line_that_is_too_long_keeps_its_result) {
        char line[RULES_LINE_SIZE];
        RulesInput input;

        memset(&input, 1, sizeof(input));
        input.facts.observed = UINT32_MAX;
        rules_line_format(&input.site, &input.facts, &input.progress, "wait", line);
        cr_expect_str_eq(line + RULES_LINE_SIZE - sizeof(" -> wait"), " -> wait");
}

Test(rules, a_mistyped_line_is_rejected) {
        static const char *const lines[] = { "job=out", "jobs=out -> x", "job=away -> x", "job -> x",
                "pid=x -> x", "observed=job,jobs -> x" };

        for (size_t i = 0; i < ELEMENTSOF(lines); i++)
                cr_expect_eq(rules_line_parse(lines[i], &(RulesLine){}), -EINVAL, "%s", lines[i]);
}

Test(rules, a_single_host_switches_a_shared_guest_on_only_after_its_own_kill) {
        expect(RULE_ON,
                "method=pidfd observed=libvirt,log,processes,markers,intent,storage lookup=found condition=shut-off log=here processes=none last-instance=killed -> kill");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,log,processes,markers,intent,storage lookup=found condition=shut-off log=here processes=none -> elsewhere shared");
        expect(RULE_ON,
                "method=pidfd peers=yes observed=libvirt,log,processes,markers,storage lookup=found condition=shut-off log=here processes=none -> elsewhere shared");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,log,processes,markers lookup=found condition=shut-off log=departed processes=none last-instance=killed -> elsewhere departed");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,log,processes,markers,storage lookup=found condition=shut-off log=here processes=none local=yes -> disks");
}

Test(rules, on_creates_a_transient_guest_that_we_have_killed) {
        expect(RULE_ON,
                "method=pidfd observed=libvirt,log,processes,markers,intent lookup=not-found log=here processes=none last-instance=kept-local -> disks");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,log,processes,markers,intent lookup=not-found log=here processes=none last-instance=kept -> kill");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,log,processes,markers,intent lookup=not-found log=departed processes=none last-instance=kept-local -> undefined undefined");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,intent lookup=not-found last-instance=killed -> undefined undefined");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers,intent lookup=not-found log=here processes=none last-instance=kept-local -> elsewhere killed-shared");
}

Test(rules, only_a_restart_that_outlasts_its_request_may_follow_the_reply) {
        const ReplyFacts pacemaker = { .wants_early_reply = true };
        const HeldStart restart = { HELD_RESTART, .permit = PERMIT_DISKS };

        for (StartPermit permit = 0; permit < _PERMIT_MAX; permit++)
                cr_expect_eq(
                        start_may_follow_reply(&(HeldStart){ HELD_RESTART, .permit = permit }, &pacemaker),
                        permit != PERMIT_NONE && permit != PERMIT_KILL, "permit %d", permit);
        cr_expect_not(start_may_follow_reply(&(HeldStart){ HELD_ON, .permit = PERMIT_DISKS }, &pacemaker));
        cr_expect_not(start_may_follow_reply(&restart, &(ReplyFacts){}));
        cr_expect_not(start_may_follow_reply(&restart, &(ReplyFacts){ true, .may_have_twin = true }));
}
