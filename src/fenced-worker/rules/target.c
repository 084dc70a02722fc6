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

/* A rule that judges an exit by libvirt's files calls this before it reads them. In the other order:
 * 1. The files show a quiet domain.
 * 2. A migration begins and completes, and QEMU exits.
 * 3. The exit is seen, and is taken for the end of a guest that runs on the destination. */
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
        bool has_exited = target_has_exited(e); /* before the status */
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
        /* A split brain is recorded before the abort, which would hide it:
         * 1. A migration fails after all memory was sent. The guest resumes here, and may run there too.
         * 2. A second migration begins, and this kill aborts it early.
         * 3. libvirt's reason, "migration canceled", is attributed to that harmless abort. */
        if (migration_may_be_split(d))
                d->progress.doubt = DOUBT_SPLIT_BRAIN;
        if (is_local_qemu(d->e))
                d->progress.log_mark = fact_log(d->e).mark;
        d->progress.settling_usec = settling_since(d);
        KillStep step = step_into(d, STEP_ABORT, KILL_AFTER_ABORT);
        step.answer_deadline_usec = migration_abort_deadline(d);
        return step;
}

static bool has_ended_quietly(Evaluation *e) {
        return fact_status(e).activity == ACTIVITY_QUIET && fact_status(e).pid == fact_target(e).pid &&
               fact_markers(e).state != MIGRATION_OTHER_HOST;
}

/* For a domain without a job. Its state is read before the job, and can be outdated:
 * 1. The state shows a domain that is paused for a migration.
 * 2. The migration fails after all memory was sent, and libvirt resumes the guest. That event may be missing.
 * 3. The query finds no job, as for a domain that was only restored paused. The log tells the two apart. */
static bool may_have_just_resumed(const Deciding *d) {
        return is_local_qemu(d->e) && fact_condition(d->e) == CONDITION_PAUSED_MIGRATION &&
               fact_log(d->e).end == LOG_END_MIGRATION && !migration_was_aborted_early(d);
}

/* The mark that has_migrated_unnoticed() compares after the destroy. It is read before the job. Otherwise:
 * 1. The query finds that a paused domain has no job.
 * 2. A migration begins, and the mark that is read now is already that of the migration.
 * 3. The migration completes without an event. The mark is unchanged, so the guest counts as terminated. */
static uint64_t read_log_mark(const Deciding *d) {
        return could_leave_unnoticed(d) ? fact_log(d->e).mark : d->progress.log_mark;
}

/* The target has exited, but libvirt reports the domain as active. */
static KillStep conclude_exited(Deciding *d) {
        Evaluation *e = d->e;

        /* libvirt has yet to say why the target has ended. */
        if (!emulator_exists(emulator(e)) && !has_ended_quietly(e))
                return wait_because(d, CAUSE_JOB_ENDED);
        /* A restore or a migration continues the guest, and may yet fail. */
        if (emulator(e) == EMULATOR_INCOMING) {
                d->progress.stage = KILL_EXAMINING;
                return wait_because(d, CAUSE_STARTING);
        }
        /* The target has ended quietly, or a new instance has followed it. That one is left alone. */
        Proof proof = fact_target(e).state == TARGET_GONE ? PROOF_NO_PROCESS : PROOF_PIDFD;
        return conclude_after_exit(d, proof, KILL_CLEARING);
}

static Doubt doubt_before_destroy(const Deciding *d, Settlement settlement) {
        /* Nothing that happens here ends a split brain. */
        if (d->progress.doubt == DOUBT_SPLIT_BRAIN)
                return DOUBT_SPLIT_BRAIN;
        if (migration_may_be_split(d) || may_have_just_resumed(d) || is_marked_as_split(d->e))
                return DOUBT_SPLIT_BRAIN;
        return settlement == SETTLEMENT_IN_DOUBT ? DOUBT_UNDECIDED : DOUBT_NONE;
}

/* The target has not exited, and no migration is known to be in the way. */
static KillStep destroy_settled(Deciding *d, Settlement settlement, uint64_t log_mark) {
        d->progress.doubt = (uint8_t) doubt_before_destroy(d, settlement);
        /* ABORT_EARLY is about the migration at the stored mark, and must not pass to a later one. */
        if (d->progress.abort == ABORT_EARLY && log_mark != d->progress.log_mark)
                d->progress.abort = ABORT_ACCEPTED;
        d->progress.log_mark = log_mark;
        return destroy(d);
}

static KillStep end_active(Deciding *d) {
        Evaluation *e = d->e;
        Cause cause = CAUSE_NONE;

        /* In this order; target_has_exited() and read_log_mark() say why. */
        bool has_exited = is_local_qemu(e) && target_has_exited(e);
        uint64_t log_mark = read_log_mark(d);
        Settlement settlement = migration_settle(d, true, &cause);

        /* The abort seemed early, but all memory has been sent. */
        if (d->progress.abort == ABORT_EARLY && fact_status(e).job == STATUS_JOB_SENT)
                d->progress.abort = ABORT_ACCEPTED;

        switch (settlement) {
        case SETTLEMENT_FAIL:
                return fail(d, cause);
        case SETTLEMENT_ABORT:
                return abort_migration(d);
        case SETTLEMENT_WAIT:
                d->progress.stage = KILL_ORDERED; /* the domain is not quiet */
                return wait_because(d, cause);
        case SETTLEMENT_IN_DOUBT:
        case SETTLEMENT_SETTLED:
                break;
        }
        return has_exited ? conclude_exited(d) : destroy_settled(d, settlement, log_mark);
}

KillStep target_end(Deciding *d) {
        Evaluation *e = d->e;

        if (!libvirt_answers(e))
                return end_by_signals(d);
        Condition condition = fact_condition(e);
        if (fact_libvirt(e).lookup == LOOKUP_NOT_FOUND || condition_is_shut_off(condition))
                return conclude_stopped(d);
        /* libvirt has answered with an error, or without a state. */
        if (!condition_is_active(condition))
                return fail(d, domain_locate(e).cause);
        d->progress.condition = (uint8_t) condition;
        return end_active(d);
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
