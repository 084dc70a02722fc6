/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "rules/target.h"

#include "rules/domain.h"
#include "rules/image.h"
#include "rules/migration.h"

/* The target has ended. That proves termination only if the guest was not seen to leave. next: KILL_NOTING or KILL_CLEARING. */
static KillStep conclude(Deciding *d, Proof proof, KillStage next) {
        if (events(d)->has_sent_memory)
                return fail_elsewhere(d, CAUSE_LEFT);
        if (d->progress.doubt == DOUBT_UNDECIDED)
                return fail_elsewhere(d, CAUSE_NOT_RULED_OUT);
        if (events(d)->has_resumed_after_sending && !migration_was_aborted_early(d))
                d->progress.doubt = DOUBT_SPLIT_BRAIN;
        d->progress.finding = FINDING_TERMINATED;
        d->progress.proof = (uint8_t) proof;
        if (d->progress.doubt == DOUBT_NONE)
                return step_into(d, STEP_RECORD_END, next);
        return next == KILL_NOTING ? image_note_fence(d) : image_clear(d);
}

static KillStep conclude_after_exit(Deciding *d, Proof proof, KillStage next) {
        Cause cause = domain_exit_obstacle(d->e);

        return cause != CAUSE_NONE ? fail(d, cause) : conclude(d, proof, next);
}

static bool target_has_exited(Evaluation *e) {
        TargetState state = (TargetState) fact_target(e).state;

        return state == TARGET_EXITED || state == TARGET_GONE;
}

/* libvirt reports the domain as stopped, and no stop event of our own destroy says why. */
static KillStep conclude_stopped(Deciding *d) {
        Evaluation *e = d->e;
        Cause cause = is_local_qemu(e) ? domain_exit_obstacle(e) : CAUSE_NONE;

        if (cause != CAUSE_NONE)
                return fail(d, cause);
        bool has_run = condition_is_running((Condition) d->progress.condition) ||
                       condition_is_idle((Condition) d->progress.condition);
        /* Any other arrival in the log is not that of the target, and may have failed. */
        bool has_arrived =
                is_local_qemu(e) && has_run && d->progress.origin != ORIGIN_BOOT && target_has_exited(e);
        cause = domain_departure(e, has_arrived);
        if (cause == CAUSE_MIGRATED || (cause != CAUSE_NONE && events(d)->has_sent_memory))
                return fail_elsewhere(d, CAUSE_LEFT);
        if (cause != CAUSE_NONE && d->progress.doubt != DOUBT_SPLIT_BRAIN)
                return fail_elsewhere(d, CAUSE_MAY_HAVE_LEFT);
        /* The kill has never had a process, so the domain may have been the destination of a migration, or just stopped. */
        if (is_local_qemu(e) && !d->request->is_exclusive && d->progress.doubt == DOUBT_NONE &&
                d->progress.origin != ORIGIN_BOOT && fact_target(e).state == TARGET_UNIDENTIFIED &&
                domain_assess(e, PURPOSE_STATUS).standing != STANDING_OFF)
                return fail_elsewhere(d, CAUSE_MAY_HAVE_LEFT);
        return conclude(d, is_local_qemu(e) ? PROOF_PIDFD : PROOF_STATE, KILL_CLEARING);
}

Cause target_signal_obstacle(Evaluation *e, int32_t pid) {
        const StatusFacts status = fact_status(e);

        if (status.activity != ACTIVITY_QUIET)
                return CAUSE_NOT_QUIET;
        if (pid <= 0 || pid != status.pid)
                return CAUSE_UNIDENTIFIED;
        return status.can_signal ? CAUSE_NONE : CAUSE_CANNOT_SIGNAL;
}

static KillStep end_by_signals(Deciding *d) {
        Evaluation *e = d->e;

        if (!is_local_qemu(e))
                return fail(d, CAUSE_NO_LIBVIRT);
        Cause cause = d->progress.stage == KILL_QUIET ? CAUSE_NONE : domain_image_obstacle(e);
        if (cause != CAUSE_NONE)
                return fail(d, cause);
        /* Before the files, which then also cover the time up to the exit. */
        bool has_exited = target_has_exited(e);
        cause = target_signal_obstacle(e, fact_target(e).pid);
        if (!has_exited)
                return cause != CAUSE_NONE ? fail(d, cause) : step_into(d, STEP_SIGNAL, KILL_AFTER_SIGNAL);
        return cause != CAUSE_NONE && cause != CAUSE_CANNOT_SIGNAL
                       ? fail(d, CAUSE_EXIT_UNPROVEN)
                       : conclude_after_exit(d, PROOF_SIGNAL, KILL_NOTING);
}

KillStep target_after_signal(Deciding *d) {
        if (outcome(d) == OUTCOME_DONE)
                return conclude_after_exit(d, PROOF_SIGNAL, KILL_NOTING);
        if (outcome(d) == OUTCOME_UNPROVEN)
                return fail_elsewhere(d, CAUSE_SIGNAL_UNPROVEN);
        d->progress.stage = KILL_ORDERED;
        return target_has_exited(d->e) ? end_by_signals(d) : fail(d, CAUSE_SIGNAL_REFUSED);
}

bool target_looks_quiet(Evaluation *e) {
        switch (fact_condition(e)) {
        case CONDITION_RUNNING:
        case CONDITION_PAUSED:
        case CONDITION_HALTED:
                return true;
        case CONDITION_PAUSED_SAVE:
                return fact_status(e).job == STATUS_JOB_SNAPSHOT;
        default:
                return false;
        }
}

/* A paused domain can migrate without an event, between our look at its job and the destroy. The log shows that afterwards. */
static bool could_leave_unnoticed(const Deciding *d) {
        return is_local_qemu(d->e) && !condition_is_running((Condition) d->progress.condition);
}

static KillStep destroy(Deciding *d) {
        bool is_quiet = d->progress.stage == KILL_QUIET && d->progress.doubt == DOUBT_NONE &&
                        !events(d)->has_paused && target_looks_quiet(d->e);

        return step_into(d, is_quiet ? STEP_DESTROY_QUIET : STEP_DESTROY, KILL_AFTER_DESTROY);
}

static KillStep abort_migration(Deciding *d) {
        /* An early abort would hide that. */
        if (migration_may_be_split(d))
                d->progress.doubt = DOUBT_SPLIT_BRAIN;
        if (is_local_qemu(d->e))
                d->progress.log_mark = fact_log(d->e).mark;
        d->progress.settling_usec = settling_since(d);
        return step_into(d, STEP_ABORT, KILL_AFTER_ABORT);
}

static bool has_ended_quietly(Evaluation *e) {
        return fact_status(e).activity == ACTIVITY_QUIET && fact_status(e).pid == fact_target(e).pid &&
               fact_markers(e).state != MIGRATION_OTHER_HOST;
}

/* For a domain without a job: its migration has ended after its state was read, and the event may be missing. */
static bool may_have_just_resumed(const Deciding *d) {
        return is_local_qemu(d->e) && fact_condition(d->e) == CONDITION_PAUSED_MIGRATION &&
               fact_log(d->e).end == LOG_END_MIGRATION && !migration_was_aborted_early(d);
}

KillStep target_end(Deciding *d) {
        KillProgress *progress = &d->progress;
        Evaluation *e = d->e;
        Cause cause = CAUSE_NONE;

        if (!libvirt_answers(e))
                return end_by_signals(d);
        Condition condition = fact_condition(e);
        if (fact_libvirt(e).lookup == LOOKUP_NOT_FOUND || condition_is_shut_off(condition))
                return conclude_stopped(d);
        if (!condition_is_active(condition))
                return fail(d, domain_locate(e).cause);
        progress->condition = (uint8_t) condition;
        /* Before the files, which then also cover the time up to the exit. */
        bool has_exited = is_local_qemu(e) && target_has_exited(e);
        /* Before the job, so that a migration which that does not show has a later mark. */
        uint64_t log_mark = could_leave_unnoticed(d) ? fact_log(e).mark : progress->log_mark;
        Settlement settlement = migration_settle(d, true, &cause);
        if (progress->abort == ABORT_EARLY && fact_status(e).job == STATUS_JOB_SENT)
                progress->abort = ABORT_ACCEPTED;
        if (settlement == SETTLEMENT_FAIL)
                return fail(d, cause);
        if (settlement == SETTLEMENT_ABORT)
                return abort_migration(d);
        if (settlement == SETTLEMENT_WAIT) {
                progress->stage = KILL_ORDERED;
                return wait_because(d, cause);
        }
        /* libvirt has yet to say why the target has ended. */
        if (has_exited && !emulator_exists(emulator(e)) && !has_ended_quietly(e))
                return wait_because(d, CAUSE_JOB_ENDED);
        /* A restore or a migration continues the guest, and may yet fail. */
        if (has_exited && emulator(e) == EMULATOR_INCOMING) {
                progress->stage = KILL_EXAMINING;
                return wait_because(d, CAUSE_STARTING);
        }
        /* An instance that has followed the target is left alone. */
        if (has_exited)
                return conclude_after_exit(d,
                        fact_target(e).state == TARGET_GONE ? PROOF_NO_PROCESS : PROOF_PIDFD, KILL_CLEARING);
        if (progress->doubt == DOUBT_SPLIT_BRAIN || migration_may_be_split(d) || may_have_just_resumed(d) ||
                is_marked_as_split(e))
                progress->doubt = DOUBT_SPLIT_BRAIN;
        else
                progress->doubt = settlement == SETTLEMENT_IN_DOUBT ? DOUBT_UNDECIDED : DOUBT_NONE;
        if (log_mark != progress->log_mark && progress->abort == ABORT_EARLY)
                progress->abort = ABORT_ACCEPTED;
        progress->log_mark = log_mark;
        return destroy(d);
}

KillStep target_after_abort(Deciding *d) {
        Evaluation *e = d->e;

        d->progress.stage = KILL_ORDERED;
        d->progress.abort = outcome(d) == OUTCOME_STUCK                       ? ABORT_STUCK
                            : outcome(d) == OUTCOME_EARLY && is_local_qemu(e) ? ABORT_EARLY
                                                                              : ABORT_ACCEPTED;
        if (d->progress.abort == ABORT_EARLY && !migration_was_aborted_early(d))
                d->progress.abort = ABORT_ACCEPTED;
        /* libvirt refuses the abort of a migration that has just ended in the same way. */
        if (outcome(d) == OUTCOME_REFUSED && condition_is_paused(fact_condition(e)) &&
                domain_migration_job(e) == MIGRATION_JOB_OUT)
                return fail(d, CAUSE_POST_COPY);
        return d->progress.abort == ABORT_ACCEPTED ? wait_because(d, CAUSE_LEAVING) : target_end(d);
}

KillStep target_after_destroy(Deciding *d) {
        Evaluation *e = d->e;

        if (outcome(d) == OUTCOME_REFUSED)
                return fail(d, CAUSE_DESTROY_FAILED);
        /* The domain or libvirtd has exited, or the domain hangs. */
        if (outcome(d) != OUTCOME_DONE && outcome(d) != OUTCOME_EXITED) {
                d->progress.stage = KILL_ORDERED;
                return wait_because(d, CAUSE_DESTROY_FAILED);
        }
        if (!is_local_qemu(e))
                return step_into(d, STEP_AWAIT_STOP, KILL_ORDERED); /* the proof is the state */
        Cause cause = domain_exit_obstacle(e);
        if (cause != CAUSE_NONE)
                return fail(d, cause);
        if (outcome(d) == OUTCOME_EXITED && !events(d)->has_paused)
                return conclude(d, PROOF_PIDFD, KILL_NOTING);
        bool was_starting = d->progress.condition == CONDITION_PAUSED_STARTING;
        return step_into(d, was_starting ? STEP_AWAIT_STOP_BRIEFLY : STEP_AWAIT_STOP, KILL_AFTER_AWAIT_STOP);
}

/* After the clean-up. The hook also marks the domain for a migration that the log has lost, but as departed only if it saw the job. */
static bool has_migrated_unnoticed(const Deciding *d) {
        const LogFacts log = fact_log(d->e);
        const MarkerFacts markers = fact_markers(d->e);
        bool is_marked = markers.hook_is_active && markers.state == MIGRATION_OTHER_HOST;

        /* The guest may be on its way back. */
        if (log.end == LOG_END_ARRIVAL && log.mark != d->progress.log_mark &&
                (could_leave_unnoticed(d) || d->progress.origin == ORIGIN_BOOT))
                return true;
        if (log.end < LOG_END_MIGRATION)
                return is_marked;
        return log.mark != d->progress.log_mark || (is_marked && !markers.is_accounted);
}

KillStep target_after_await_stop(Deciding *d) {
        Evaluation *e = d->e;

        if (d->progress.condition == CONDITION_PAUSED_STARTING && !events(d)->are_missing &&
                libvirt_answers(e) &&
                (fact_log(e).end < LOG_END_MIGRATION || fact_log(e).mark == d->progress.log_mark))
                return conclude(d, PROOF_PIDFD, KILL_CLEARING);
        if (!events(d)->has_stopped) {
                d->progress.stage = KILL_ORDERED;
                bool is_due = libvirt_answers(e) && !events(d)->are_unsupported && !events(d)->are_missing;
                return is_due ? fail(d, CAUSE_NO_STOP_EVENT) : target_end(d);
        }
        if ((could_leave_unnoticed(d) || (is_local_qemu(e) && events(d)->has_paused)) &&
                has_migrated_unnoticed(d))
                return fail_elsewhere(d, CAUSE_NOT_RULED_OUT);
        return conclude(d, PROOF_PIDFD, KILL_CLEARING);
}
