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
                "method=pidfd observed=exit,writes exit=none writes=ended outcome=exited granted=yes stage=after-destroy was=running -> record-end");
        expect(RULE_KILL,
                "method=pidfd observed=exit exit=running outcome=done granted=yes stage=after-signal -> fail not-exited");
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,processes lookup=found condition=shut-off processes=running stage=examining -> wait leftover");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,processes lookup=found condition=shut-off processes=running -> running leftover");
        expect(RULE_ABSENCE,
                "method=pidfd observed=libvirt,image,processes,markers lookup=found condition=shut-off image=no processes=running hook=yes -> no leftover");
}

/* WRITES_UNKNOWN is zero, and so has no word in a line. */
static void expect_wait_for_writes(Rule rule, const char *before, const char *after, const char *word) {
        char text[RULES_LINE_SIZE];

        (void) snprintf(text, sizeof(text), "method=pidfd %s writes=pending%s -> %s writes-pending", before,
                after, word);
        expect(rule, text);
        (void) snprintf(text, sizeof(text), "method=pidfd %s%s -> %s writes-unknown", before, after, word);
        expect(rule, text);
}

Test(rules, a_kill_records_the_exit_and_then_needs_the_end_of_the_writes) {
        expect(RULE_KILL,
                "method=pidfd observed=exit exit=none outcome=done granted=yes stage=after-signal -> record-end");
        expect_wait_for_writes(RULE_KILL, "observed=pid-file,markers,writes emulator=exited hook=yes",
                " outcome=done granted=yes stage=after-note finding=terminated proof=signal", "fail");
        expect(RULE_KILL,
                "method=pidfd observed=pid-file,markers,writes emulator=exited hook=yes writes=ended outcome=done granted=yes stage=after-note finding=terminated proof=signal -> succeed");
}

Test(rules, no_answer_confirms_a_stopped_domain_before_the_end_of_its_writes) {
        static const char *const stopped[] = {
                "observed=libvirt,image,processes,markers,writes lookup=found condition=shut-off image=no processes=none hook=yes",
                "observed=libvirt,daemon,definition,status,image-file,pid-file,processes,markers,starts,writes daemon=no definition=found status=no image-file=no processes=none hook=yes start=no",
        };

        for (size_t i = 0; i < ELEMENTSOF(stopped); i++) {
                expect_wait_for_writes(RULE_KILL, stopped[i], " stage=examining", "fail");
                expect_wait_for_writes(RULE_STATUS, stopped[i], "", "unknown");
                expect_wait_for_writes(RULE_ON, stopped[i], "", "unknown");
                expect_wait_for_writes(RULE_ABSENCE, stopped[i], "", "no");
        }
}

Test(rules, an_undefined_domain_is_absent_only_after_the_end_of_its_writes) {
        expect_wait_for_writes(
                RULE_ABSENCE, "observed=libvirt,processes,writes lookup=not-found processes=none", "", "no");
        expect_wait_for_writes(RULE_ABSENCE,
                "observed=libvirt,daemon,definition,status,processes,starts,writes daemon=no definition=not-found status=no processes=none start=no",
                "", "no");
}

Test(rules, a_later_instance_does_not_end_the_writes_of_the_requested_one) {
        expect_wait_for_writes(RULE_KILL,
                "observed=libvirt,status,pid-file,markers,writes lookup=found condition=running status=yes activity=quiet status-job=other emulator=booted later=yes",
                " stage=confirming finding=superseded proof=no-process", "fail");
}

Test(rules, the_writes_of_a_remote_hypervisor_are_not_observed) {
        const Site site = { PROOF_BY_STATE };
        Evaluation e = { &site, &(Facts){} };

        cr_expect_eq(domain_write_obstacle(&e), CAUSE_NONE);
        cr_expect_eq(e.missing, SOURCE_NONE);
}

Test(rules, a_pending_write_is_reported_with_its_disks_and_the_way_out) {
        static const Cause causes[] = { CAUSE_WRITES_PENDING, CAUSE_NOT_EXITED, CAUSE_EXITING };
        char disks[CAUSE_DISKS_SIZE] = "", text[CAUSE_TEXT_SIZE];

        memset(disks, 'd', sizeof(disks) - 1);
        for (size_t i = 0; i < ELEMENTSOF(causes); i++) {
                cause_describe(causes[i], &(CauseDetails){ .disks = disks, .pid = 4194304 }, text);
                cr_expect(strstr(text, disks) && strstr(text, "Restore the path") &&
                                  strstr(text, "switch this host off"),
                        "%s", text);
                cr_expect_lt(strlen(text), 256, "a reply would cut off: %s", text);
        }
}

Test(rules, a_process_without_shared_disks_is_reported_without_storage) {
        char text[CAUSE_TEXT_SIZE];

        cause_describe(CAUSE_NOT_EXITED, &(CauseDetails){ .disks = "", .pid = 7 }, text);
        cr_expect_str_eq(text, "QEMU process 7 still exists after the domain was stopped");
}

Test(rules, writes_that_cannot_be_observed_are_reported_with_the_error) {
        char text[CAUSE_TEXT_SIZE];

        cause_describe(CAUSE_WRITES_UNKNOWN,
                &(CauseDetails){ .disks = "vdb (/dev/sde)", .error = "no helper" }, text);
        cr_expect_str_eq(text, "QEMU has stopped, but its writes may not have ended: no helper");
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
                "method=pidfd observed=libvirt,persistence,status,log,pid-file,processes,markers,storage,writes lookup=found condition=running persistent=yes status=yes activity=quiet log=here emulator=exited processes=none local=yes writes=ended -> disks");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,persistence,definition,status,log,pid-file,processes,markers,starts,storage,writes persistent=yes definition=found status=yes activity=quiet log=here emulator=exited processes=none start=no local=yes writes=ended -> disks");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,persistence,status,log,pid-file,processes,markers,writes lookup=found condition=running persistent=yes status=yes activity=quiet log=departed emulator=exited processes=none writes=ended -> elsewhere departed");
        /* The saved definition is that of an earlier instance. */
        expect(RULE_ON,
                "method=pidfd observed=libvirt,persistence,status,pid-file,processes,intent,writes lookup=found condition=running persistent=no status=yes activity=quiet emulator=exited processes=none writes=ended -> undefined undefined");
}

Test(rules, only_a_shared_guest_depends_on_only_host) {
        expect(RULE_ON,
                "method=pidfd only-host=yes observed=libvirt,log,processes,markers,storage,writes lookup=found condition=shut-off log=here processes=none writes=ended -> only-host");
        expect(RULE_ON,
                "method=pidfd only-host=yes observed=libvirt,log,processes,markers,storage,writes lookup=found condition=shut-off log=here processes=none local=yes writes=ended -> disks");
}

Test(rules, the_log_shows_a_departure_that_the_hook_has_missed) {
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers,writes lookup=found condition=shut-off log=departed processes=none writes=ended -> elsewhere departed");
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,log,processes,markers,writes lookup=found condition=shut-off log=migration processes=none writes=ended stage=examining -> fail-elsewhere unwatched-migration");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers,storage,writes lookup=found condition=shut-off processes=none local=yes writes=ended -> elsewhere log-unknown");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers,storage,writes lookup=found condition=shut-off log=here processes=none local=yes writes=ended -> off");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers,storage,writes lookup=found condition=shut-off log=migration log-accounted=yes processes=none local=yes writes=ended -> off");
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
                "method=pidfd observed=libvirt,log,processes,markers,intent,writes lookup=not-found log=here processes=none marker=stopped-here intent=local-kill writes=ended stage=examining -> succeed");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers,intent,writes lookup=not-found log=here processes=none marker=stopped-here intent=local-kill writes=ended -> off own-kill");
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,intent lookup=not-found stage=examining -> fail-undefined undefined");
        expect(RULE_LIST, "method=pidfd observed=libvirt,status status=no -> stopped");
}

Test(rules, an_earlier_kill_does_not_cover_a_domain_that_had_the_name_since_and_has_left) {
        expect(RULE_KILL,
                "method=pidfd observed=libvirt,log,processes,markers,intent,writes lookup=not-found log=departed log-mark=2 processes=none marker=stopped-here hook=yes intent=local-kill writes=ended stage=examining -> fail-undefined undefined");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers,intent,writes lookup=not-found log=departed log-mark=2 processes=none marker=stopped-here hook=yes intent=local-kill writes=ended -> elsewhere killed-shared");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers,intent,writes lookup=not-found processes=none marker=stopped-here hook=yes intent=local-kill writes=ended -> elsewhere killed-shared");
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
        for (const RulesField *field = rules_fields; field->name; field++)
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
                "method=pidfd observed=libvirt,log,processes,markers,intent,storage,writes lookup=found condition=shut-off log=here processes=none last-instance=killed writes=ended -> kill");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,log,processes,markers,intent,storage,writes lookup=found condition=shut-off log=here processes=none writes=ended -> elsewhere shared");
        expect(RULE_ON,
                "method=pidfd peers=yes observed=libvirt,log,processes,markers,storage,writes lookup=found condition=shut-off log=here processes=none writes=ended -> elsewhere shared");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,log,processes,markers,writes lookup=found condition=shut-off log=departed processes=none last-instance=killed writes=ended -> elsewhere departed");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,log,processes,markers,storage,writes lookup=found condition=shut-off log=here processes=none local=yes writes=ended -> disks");
}

Test(rules, on_creates_a_transient_guest_that_we_have_killed) {
        expect(RULE_ON,
                "method=pidfd observed=libvirt,log,processes,markers,intent,writes lookup=not-found log=here processes=none last-instance=kept-local writes=ended -> disks");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,log,processes,markers,intent,writes lookup=not-found log=here processes=none last-instance=kept writes=ended -> kill");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,log,processes,markers,intent,writes lookup=not-found log=departed processes=none last-instance=kept-local writes=ended -> undefined undefined");
        expect(RULE_ON,
                "method=pidfd observed=libvirt,intent lookup=not-found last-instance=killed -> undefined undefined");
        expect(RULE_STATUS,
                "method=pidfd observed=libvirt,log,processes,markers,intent,writes lookup=not-found log=here processes=none last-instance=kept-local writes=ended -> elsewhere killed-shared");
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
