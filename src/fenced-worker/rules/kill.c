/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "rules/kill.h"

#include "rules/domain.h"

#include <assert.h>

/* How long to wait for the proof that a paused domain is not migrating, or for the process of one that is starting. */
#define PATIENCE_USEC (6 * USEC_PER_SEC)
/* A guest that runs on two hosts is assumed to be noticed within this time. */
#define NOTICED_USEC (600 * USEC_PER_SEC)

/* One decision. */
typedef struct Deciding {
        Evaluation *e;
        const KillRequest *request;
        KillProgress progress;
        uint64_t now_usec;
} Deciding;

static KillStep step_because(const Deciding *d, StepKind kind, Cause cause) {
        return (KillStep){ kind, cause, d->progress };
}

static KillStep step_into(Deciding *d, StepKind kind, KillStage next) {
        assert(d->e->missing != SOURCE_NONE || !step_needs_grant(kind) || d->e->facts->is_granted);
        d->progress.stage = (uint8_t) next;
        if (kind != STEP_ABORT && kind != STEP_DESTROY)
                d->progress.settling_usec = 0;
        return step_because(d, kind, CAUSE_NONE);
}

static KillStep fail(const Deciding *d, Cause cause) {
        return step_because(d, cause_needs_libvirt(cause) ? STEP_NEED_LIBVIRT : STEP_FAIL, cause);
}

static ActionOutcome outcome(const Deciding *d) {
        return (ActionOutcome) d->e->facts->outcome;
}

static const Events *events(const Deciding *d) {
        return &d->e->facts->events;
}

/* Migrations */

static uint64_t settling_since(const Deciding *d) {
        return d->progress.settling_usec ?: d->now_usec;
}

static bool has_patience(const Deciding *d) {
        return d->now_usec < settling_since(d) + PATIENCE_USEC;
}

/* A granted kill may outlast its request, but must not end the domain whenever a stuck migration ends. A resumed one gets a short time
 * of its own. */
static uint64_t wait_deadline(const Deciding *d) {
        uint64_t requested_usec = d->request->requester_deadline_usec;

        if (!d->e->facts->is_granted)
                return d->request->deadline_usec;
        return requested_usec > settling_since(d) + KILL_REPLY_MARGIN_USEC
                       ? requested_usec
                       : settling_since(d) + 2 * PATIENCE_USEC;
}

static KillStep wait_because(Deciding *d, Cause cause) {
        d->progress.settling_usec = settling_since(d);
        return d->now_usec + KILL_REPLY_MARGIN_USEC >= wait_deadline(d) ? fail(d, cause)
                                                                        : step_because(d, STEP_WAIT, cause);
}

/* What a migration is doing to an active domain. */
typedef enum Course {
        COURSE_UNDECIDED = 0, /* libvirt does not tell its job */
        COURSE_STAYING,
        COURSE_PREPARING, /* it is being started for no migration, but has no QEMU yet */
        COURSE_STARTING, /* it is being started, perhaps for a migration */
        COURSE_ARRIVING,
        COURSE_LEAVING,
        COURSE_ENDED,
        COURSE_INTERRUPTED, /* all memory was sent, and then the migration's client died */
} Course;

/* For a paused domain: its memory is being sent for the last time, or has been. */
static bool is_switchover(Condition condition) {
        return condition == CONDITION_PAUSED_MIGRATION || condition == CONDITION_PAUSED_POST_COPY ||
               condition == CONDITION_PAUSED_POST_COPY_FAILED;
}

static bool is_marked_as_split(Evaluation *e) {
        return is_local_qemu(e) && fact_markers(e).state == MIGRATION_SPLIT_BRAIN;
}

/* A domain that was paused before its migration keeps its reason. The last job may be that of an earlier instance. */
static bool was_sent_while_paused(Evaluation *e) {
        return is_local_qemu(e) && fact_condition(e) == CONDITION_PAUSED &&
               fact_log(e).end == LOG_END_MIGRATION && fact_last_job_was_out(e) == PRESENCE_YES;
}

/* For a domain without a job. One that was saved while paused looks the same after a restore. Only the last job tells them apart, and
 * libvirtd loses that when it restarts; the hook then leaves a marker. */
static bool is_interrupted(Evaluation *e) {
        Condition condition = fact_condition(e);

        if (condition != CONDITION_PAUSED_MIGRATION)
                return is_switchover(condition) || was_sent_while_paused(e);
        return fact_last_job_was_out(e) == PRESENCE_YES || is_marked_as_split(e);
}

static Emulator emulator(Evaluation *e) {
        return is_local_qemu(e) ? (Emulator) fact_pid_file(e).emulator : EMULATOR_UNKNOWN;
}

static Course course_of_start(Evaluation *e) {
        if (emulator(e) == EMULATOR_BOOTED)
                return COURSE_STAYING;
        switch (domain_migration_job(e)) {
        case MIGRATION_JOB_NONE:
                return emulator(e) == EMULATOR_INCOMING ? COURSE_STAYING : COURSE_PREPARING;
        case MIGRATION_JOB_IN:
                return COURSE_ARRIVING;
        case MIGRATION_JOB_ENDED:
                return COURSE_ENDED;
        default:
                return COURSE_STARTING;
        }
}

static Course course(Evaluation *e) {
        if (fact_condition(e) == CONDITION_PAUSED_STARTING)
                return course_of_start(e);
        switch (domain_migration_job(e)) {
        case MIGRATION_JOB_NONE:
                return is_interrupted(e) ? COURSE_INTERRUPTED : COURSE_STAYING;
        case MIGRATION_JOB_IN:
                return COURSE_ARRIVING;
        case MIGRATION_JOB_OUT:
                return COURSE_LEAVING;
        case MIGRATION_JOB_ENDED:
                return COURSE_ENDED;
        default:
                return COURSE_UNDECIDED;
        }
}

/* What an active domain needs before it may be ended. */
typedef enum Settlement {
        SETTLEMENT_FAIL = 0,
        SETTLEMENT_WAIT,
        SETTLEMENT_ABORT,
        SETTLEMENT_IN_DOUBT, /* nothing more can be found out; see DOUBT_UNDECIDED */
        SETTLEMENT_SETTLED,
} Settlement;

static Settlement settled_because(Settlement settlement, Cause cause, Cause *ret_cause) {
        *ret_cause = cause;
        return settlement;
}

/* A running domain is paused, with an event, before its migration can complete. A paused one gives no such sign. From the switchover on
 * it is not destroyed, because the destination may be running it. */
static Settlement settle_undecided(const Deciding *d) {
        Condition condition = fact_condition(d->e);

        if (condition_is_running(condition))
                return SETTLEMENT_SETTLED;
        return has_patience(d) || is_switchover(condition) ? SETTLEMENT_WAIT : SETTLEMENT_IN_DOUBT;
}

/* The log tells the aborted migration from a later one. */
static bool has_aborted_early(const Deciding *d) {
        if (d->progress.abort != ABORT_EARLY || !is_local_qemu(d->e))
                return false;
        const LogFacts log = fact_log(d->e);
        return log.end != LOG_END_UNKNOWN && log.mark == d->progress.log_mark;
}

static Settlement settle_outgoing(const Deciding *d) {
        if (d->progress.abort == ABORT_NONE)
                return SETTLEMENT_ABORT;
        if (d->progress.abort == ABORT_STUCK || condition_is_running(fact_condition(d->e)))
                return settle_undecided(d);
        return has_aborted_early(d) ? SETTLEMENT_WAIT : SETTLEMENT_ABORT;
}

/* may_abort: false before the kill has begun. An outgoing migration then counts as settled, since it can still be aborted. */
static Settlement settle(const Deciding *d, bool may_abort, Cause *ret_cause) {
        Evaluation *e = d->e;

        switch (course(e)) {
        case COURSE_STAYING:
                return SETTLEMENT_SETTLED;
        case COURSE_PREPARING:
                return settled_because(
                        has_patience(d) ? SETTLEMENT_WAIT : SETTLEMENT_SETTLED, CAUSE_STARTING, ret_cause);
        case COURSE_STARTING:
                return settled_because(
                        has_patience(d) ? SETTLEMENT_WAIT : SETTLEMENT_IN_DOUBT, CAUSE_STARTING, ret_cause);
        case COURSE_ARRIVING:
                return settled_because(SETTLEMENT_WAIT,
                        fact_condition(e) == CONDITION_PAUSED_STARTING ? CAUSE_STARTING : CAUSE_ARRIVING,
                        ret_cause);
        case COURSE_ENDED:
                return settled_because(SETTLEMENT_WAIT, CAUSE_JOB_ENDED, ret_cause);
        case COURSE_INTERRUPTED:
                return settled_because(SETTLEMENT_FAIL, CAUSE_INTERRUPTED, ret_cause);
        case COURSE_LEAVING:
                return settled_because(
                        may_abort ? settle_outgoing(d) : SETTLEMENT_SETTLED, CAUSE_LEAVING, ret_cause);
        case COURSE_UNDECIDED:
                break;
        }
        /* Without a process, it may have stopped since its state was read, as the destination of a migration that has failed. */
        bool has_process = !is_local_qemu(e) || emulator_exists(emulator(e));
        return settled_because(!may_abort && has_process ? SETTLEMENT_SETTLED : settle_undecided(d),
                CAUSE_JOB_UNKNOWN, ret_cause);
}

/* Returns false with the step if the domain is not ready for a kill to begin. */
static bool settles_without_abort(Deciding *d, KillStep *ret) {
        Cause cause = CAUSE_NONE;
        Settlement settlement = settle(d, false, &cause);

        if (settlement != SETTLEMENT_FAIL && settlement != SETTLEMENT_WAIT)
                return true;
        *ret = settlement == SETTLEMENT_WAIT ? wait_because(d, cause) : fail(d, cause);
        return false;
}

/* libvirt resumes the source in the same way if the destination has not confirmed, and may be running the guest too. */
static bool may_be_split(const Deciding *d) {
        bool has_resumed =
                fact_condition(d->e) == CONDITION_RUNNING_CANCELLED || events(d)->has_resumed_after_sending;

        return has_resumed && !has_aborted_early(d);
}

/* The managed save image */

static KillStep succeed(const Deciding *d) {
        assert(d->progress.finding != FINDING_NONE && d->progress.proof != PROOF_NONE);
        return d->progress.doubt == DOUBT_SPLIT_BRAIN ? fail(d, CAUSE_SPLIT_BRAIN)
                                                      : step_because(d, STEP_SUCCEED, CAUSE_NONE);
}

/* In case of an image that was not seen. The hook may have yet to run. */
static KillStep note_fence(Deciding *d) {
        return step_into(d, STEP_NOTE_FENCE, KILL_AFTER_NOTE);
}

static KillStep clear_image(Deciding *d);

/* No restore begins before libvirt has cleaned up, and the hook refuses a later one. This spares the usual fence a second fenced-change. */
static bool note_is_in_time(Evaluation *e) {
        return emulator(e) == EMULATOR_EXITED && fact_markers(e).hook_is_active;
}

/* The PID file was read before the image, so a restore may have completed in between. */
static bool may_be_restored(Evaluation *e) {
        return emulator_exists(emulator(e)) ? emulator(e) == EMULATOR_INCOMING
                                            : fact_processes(e) == PROCESSES_RUNNING;
}

static KillStep after_note(Deciding *d) {
        /* A save has escaped the files, and its restore may have begun before the note. */
        if (d->progress.finding == FINDING_TERMINATED && !note_is_in_time(d->e) &&
                (fact_image_file(d->e) == PRESENCE_YES || may_be_restored(d->e)))
                return clear_image(d);
        return outcome(d) == OUTCOME_DONE || fact_image_file(d->e) == PRESENCE_NO
                       ? succeed(d)
                       : fail(d, CAUSE_FENCE_NOT_NOTED);
}

/* A save pauses the domain, and libvirt reports its image only when the job ends, which can be after a destroy has returned. The file is
 * there from the beginning. */
static bool may_have_unreported_image(const Deciding *d) {
        Condition condition = (Condition) d->progress.condition;

        if (d->progress.finding != FINDING_TERMINATED || condition_is_shut_off(condition))
                return false;
        bool may_have_paused =
                !condition_is_running(condition) || events(d)->has_paused || events(d)->are_missing;
        return may_have_paused && fact_is_persistent(d->e) != PRESENCE_NO;
}

static KillStep confirm(Deciding *d);

static KillStep clear_image(Deciding *d) {
        Evaluation *e = d->e;

        d->progress.stage = KILL_CLEARING;
        if (!libvirt_answers(e))
                return fail(d, CAUSE_NO_LIBVIRT);
        if (fact_libvirt(e).lookup == LOOKUP_NOT_FOUND)
                return succeed(d);
        Presence image = may_have_unreported_image(d) ? PRESENCE_YES : fact_image(e);
        /* Without the hook, a noted fence does not cover a file that libvirt has yet to report. */
        if (image == PRESENCE_NO && is_local_qemu(e) && !fact_markers(e).hook_is_active &&
                fact_image_file(e) == PRESENCE_YES)
                image = PRESENCE_YES;
        if (image == PRESENCE_UNKNOWN)
                return fail(d, CAUSE_IMAGE_REMAINS);
        /* libvirt reports a cached flag, but restores whatever file it finds. */
        if (image == PRESENCE_NO)
                return step_into(d, STEP_NOTE_FENCE, KILL_CONFIRMING);
        if (!e->facts->is_granted)
                return step_into(d, STEP_GRANT, KILL_AFTER_GRANT);
        d->progress.condition = CONDITION_SHUT_OFF;
        return step_into(d, STEP_SET_ASIDE, KILL_AFTER_SET_ASIDE);
}

static KillStep after_set_aside(Deciding *d) {
        if (outcome(d) != OUTCOME_DONE && outcome(d) != OUTCOME_NEEDLESS)
                return fail(d, CAUSE_IMAGE_REMAINS);
        d->progress.stage = outcome(d) == OUTCOME_DONE ? KILL_CONFIRMING_REMOVAL : KILL_CONFIRMING;
        return confirm(d);
}

static KillStep begin(Deciding *d, KillStage next);

static KillStep fail_elsewhere(const Deciding *d, Cause cause);
static Cause exit_obstacle(Evaluation *e);

/* A domain that was restored meanwhile may also have migrated. */
static bool has_left_since(const Deciding *d) {
        if (d->request->is_exclusive || d->progress.doubt != DOUBT_NONE)
                return false;
        Cause cause = domain_departure(d->e, true);
        return cause != CAUSE_NONE && cause != CAUSE_LOG_UNKNOWN;
}

/* libvirt may have restored the domain before its image was set aside. */
static KillStep confirm(Deciding *d) {
        bool has_removed = d->progress.stage == KILL_CONFIRMING_REMOVAL;
        Evaluation *e = d->e;
        KillStep step;

        if (!libvirt_answers(e))
                return clear_image(d);
        if (fact_libvirt(e).lookup == LOOKUP_NOT_FOUND)
                return succeed(d);
        Condition condition = fact_condition(e);
        if (condition_is_shut_off(condition)) {
                bool was_saved_again = (condition == CONDITION_SHUT_OFF_SAVED || events(d)->are_missing) &&
                                       fact_image(e) != PRESENCE_NO;

                /* An instance that was restored meanwhile may have left processes. */
                Cause cause = is_local_qemu(e) ? exit_obstacle(e) : CAUSE_NONE;
                if (cause != CAUSE_NONE)
                        return fail(d, cause);
                if (has_left_since(d))
                        return fail_elsewhere(d, CAUSE_MAY_HAVE_LEFT);
                return has_removed || was_saved_again ? clear_image(d) : succeed(d);
        }
        if (!condition_is_active(condition))
                return fail(d, domain_locate(e).cause);
        if (!settles_without_abort(d, &step))
                return step;
        bool is_new_boot = is_local_qemu(e) ? emulator(e) == EMULATOR_BOOTED : !has_removed;
        return is_new_boot ? succeed(d) : begin(d, KILL_AFTER_BEGIN);
}

static KillStep find_off(Deciding *d, Finding finding) {
        d->progress.finding = (uint8_t) finding;
        d->progress.proof =
                is_local_qemu(d->e) || finding == FINDING_SUPERSEDED ? PROOF_NO_PROCESS : PROOF_STATE;
        d->progress.settling_usec = 0;
        return libvirt_answers(d->e) ? clear_image(d) : note_fence(d);
}

/* The end of the target */

static KillStep fail_elsewhere(const Deciding *d, Cause cause) {
        return step_because(d, STEP_FAIL_ELSEWHERE, cause);
}

/* The target has ended. That proves termination only if the guest was not seen to leave. next: KILL_NOTING or KILL_CLEARING. */
static KillStep conclude(Deciding *d, Proof proof, KillStage next) {
        if (events(d)->has_sent_memory)
                return fail_elsewhere(d, CAUSE_LEFT);
        if (d->progress.doubt == DOUBT_UNDECIDED)
                return fail_elsewhere(d, CAUSE_NOT_RULED_OUT);
        if (events(d)->has_resumed_after_sending && !has_aborted_early(d))
                d->progress.doubt = DOUBT_SPLIT_BRAIN;
        d->progress.finding = FINDING_TERMINATED;
        d->progress.proof = (uint8_t) proof;
        if (d->progress.doubt == DOUBT_NONE)
                return step_into(d, STEP_RECORD_END, next);
        return next == KILL_NOTING ? note_fence(d) : clear_image(d);
}

/* Why a process of the target may still write, or CAUSE_NONE. */
static Cause exit_obstacle(Evaluation *e) {
        switch (fact_exit(e)) {
        case PROCESSES_NONE:
                return CAUSE_NONE;
        case PROCESSES_UNKNOWN:
                return CAUSE_PROCESSES_UNKNOWN;
        default:
                return CAUSE_NOT_EXITED;
        }
}

static KillStep conclude_after_exit(Deciding *d, Proof proof, KillStage next) {
        Cause cause = exit_obstacle(d->e);

        return cause != CAUSE_NONE ? fail(d, cause) : conclude(d, proof, next);
}

static bool target_has_exited(Evaluation *e);

/* libvirt reports the domain as stopped, and no stop event of our own destroy says why. */
static KillStep conclude_stopped(Deciding *d) {
        Evaluation *e = d->e;
        Cause cause = is_local_qemu(e) ? exit_obstacle(e) : CAUSE_NONE;

        if (cause != CAUSE_NONE)
                return fail(d, cause);
        bool has_run = condition_is_running((Condition) d->progress.condition) ||
                       d->progress.condition == CONDITION_PAUSED;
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

static bool target_has_exited(Evaluation *e) {
        TargetState state = (TargetState) fact_target(e).state;

        return state == TARGET_EXITED || state == TARGET_GONE;
}

/* Why the files do not allow signals for this process, or CAUSE_NONE. */
static Cause signal_obstacle(Evaluation *e, int32_t pid) {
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
        cause = signal_obstacle(e, fact_target(e).pid);
        if (!has_exited)
                return cause != CAUSE_NONE ? fail(d, cause) : step_into(d, STEP_SIGNAL, KILL_AFTER_SIGNAL);
        return cause != CAUSE_NONE && cause != CAUSE_CANNOT_SIGNAL
                       ? fail(d, CAUSE_EXIT_UNPROVEN)
                       : conclude_after_exit(d, PROOF_SIGNAL, KILL_NOTING);
}

static KillStep after_signal(Deciding *d) {
        if (outcome(d) == OUTCOME_DONE)
                return conclude_after_exit(d, PROOF_SIGNAL, KILL_NOTING);
        if (outcome(d) == OUTCOME_UNPROVEN)
                return fail_elsewhere(d, CAUSE_SIGNAL_UNPROVEN);
        d->progress.stage = KILL_ORDERED;
        return target_has_exited(d->e) ? end_by_signals(d) : fail(d, CAUSE_SIGNAL_REFUSED);
}

/* libvirt's state shows neither a migration, nor a save or a restore. */
static bool looks_quiet(Evaluation *e) {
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
                        !events(d)->has_paused && looks_quiet(d->e);

        return step_into(d, is_quiet ? STEP_DESTROY_QUIET : STEP_DESTROY, KILL_AFTER_DESTROY);
}

static KillStep abort_migration(Deciding *d) {
        /* An early abort would hide that. */
        if (may_be_split(d))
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
               fact_log(d->e).end == LOG_END_MIGRATION && !has_aborted_early(d);
}

/* One attempt to end the target. */
static KillStep end_target(Deciding *d) {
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
        Settlement settlement = settle(d, true, &cause);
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
        if (progress->doubt == DOUBT_SPLIT_BRAIN || may_be_split(d) || may_have_just_resumed(d) ||
                is_marked_as_split(e))
                progress->doubt = DOUBT_SPLIT_BRAIN;
        else
                progress->doubt = settlement == SETTLEMENT_IN_DOUBT ? DOUBT_UNDECIDED : DOUBT_NONE;
        if (log_mark != progress->log_mark && progress->abort == ABORT_EARLY)
                progress->abort = ABORT_ACCEPTED;
        progress->log_mark = log_mark;
        return destroy(d);
}

static KillStep after_abort(Deciding *d) {
        Evaluation *e = d->e;

        d->progress.stage = KILL_ORDERED;
        d->progress.abort = outcome(d) == OUTCOME_STUCK                       ? ABORT_STUCK
                            : outcome(d) == OUTCOME_EARLY && is_local_qemu(e) ? ABORT_EARLY
                                                                              : ABORT_ACCEPTED;
        if (d->progress.abort == ABORT_EARLY && !has_aborted_early(d))
                d->progress.abort = ABORT_ACCEPTED;
        /* libvirt refuses the abort of a migration that has just ended in the same way. */
        if (outcome(d) == OUTCOME_REFUSED && condition_is_paused(fact_condition(e)) &&
                domain_migration_job(e) == MIGRATION_JOB_OUT)
                return fail(d, CAUSE_POST_COPY);
        return d->progress.abort == ABORT_ACCEPTED ? wait_because(d, CAUSE_LEAVING) : end_target(d);
}

static KillStep after_destroy(Deciding *d) {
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
        Cause cause = exit_obstacle(e);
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

/* Events are ordered: once the stop event has arrived, so have all earlier ones. A domain that was still starting may emit none. */
static KillStep after_await_stop(Deciding *d) {
        Evaluation *e = d->e;

        if (d->progress.condition == CONDITION_PAUSED_STARTING && !events(d)->are_missing &&
                libvirt_answers(e) &&
                (fact_log(e).end < LOG_END_MIGRATION || fact_log(e).mark == d->progress.log_mark))
                return conclude(d, PROOF_PIDFD, KILL_CLEARING);
        if (!events(d)->has_stopped) {
                d->progress.stage = KILL_ORDERED;
                bool is_due = libvirt_answers(e) && !events(d)->are_unsupported && !events(d)->are_missing;
                return is_due ? fail(d, CAUSE_NO_STOP_EVENT) : end_target(d);
        }
        if ((could_leave_unnoticed(d) || (is_local_qemu(e) && events(d)->has_paused)) &&
                has_migrated_unnoticed(d))
                return fail_elsewhere(d, CAUSE_NOT_RULED_OUT);
        return conclude(d, PROOF_PIDFD, KILL_CLEARING);
}

/* Before anything is changed */

static KillStep begin(Deciding *d, KillStage next) {
        Evaluation *e = d->e;
        bool has_booted = !is_local_qemu(e) || emulator(e) == EMULATOR_BOOTED;
        bool is_split = d->progress.doubt == DOUBT_SPLIT_BRAIN || is_marked_as_split(e);

        d->progress = (KillProgress){ .doubt = is_split ? DOUBT_SPLIT_BRAIN : DOUBT_NONE,
                .origin = has_booted ? ORIGIN_BOOT : ORIGIN_INCOMING,
                .condition = (uint8_t) (has_booted ? fact_condition(e) : CONDITION_UNKNOWN) };
        return step_into(d, STEP_BEGIN, next);
}

static KillStep after_begin(Deciding *d, KillStage next) {
        if (outcome(d) != OUTCOME_DONE)
                return fail(d, CAUSE_NO_GRANT);
        d->progress.stage = (uint8_t) next;
        return end_target(d);
}

/* A request refers to the instance that existed when it was received. A restore or a migration continues an instance. */
static bool has_later_instance(Evaluation *e) {
        return emulator(e) == EMULATOR_BOOTED && fact_pid_file(e).is_later;
}

/* The requested instance has terminated. That proves that the guest was off only if no other host can run the domain. */
static KillStep leave_later_instance(Deciding *d) {
        if (!d->e->site->is_only_host && !fact_has_local_storage(d->e))
                return fail(d, CAUSE_LATER_INSTANCE);
        return find_off(d, FINDING_SUPERSEDED);
}

/* Any call that needs an ordinary thread of libvirtd belongs here, before the grant: without an answer, the job does without libvirt. */
static bool is_quiet(Evaluation *e) {
        if (!emulator_exists(emulator(e)) || !looks_quiet(e))
                return false;
        const StatusFacts status = fact_status(e);
        return status.activity == ACTIVITY_QUIET && status.pid == fact_pid_file(e).pid &&
               fact_image(e) == PRESENCE_NO;
}

static KillStep examine_active(Deciding *d) {
        KillStep step;

        if (!settles_without_abort(d, &step))
                return step;
        if (has_later_instance(d->e))
                return leave_later_instance(d);
        return begin(d, is_quiet(d->e) ? KILL_AFTER_QUIET_BEGIN : KILL_AFTER_BEGIN);
}

static KillStep examine_running_without_libvirt(Deciding *d) {
        Evaluation *e = d->e;
        Cause cause = domain_image_obstacle(e);

        if (cause == CAUSE_NONE)
                cause = signal_obstacle(e, emulator_exists(emulator(e)) ? fact_pid_file(e).pid : 0);
        if (cause != CAUSE_NONE)
                return fail(d, cause);
        return has_later_instance(e) ? leave_later_instance(d) : begin(d, KILL_AFTER_QUIET_BEGIN);
}

static KillStep examine_off(Deciding *d, Knowledge knowledge) {
        Evaluation *e = d->e;
        bool is_defined =
                (libvirt_answers(e) ? (Lookup) fact_libvirt(e).lookup : fact_definition(e)) == LOOKUP_FOUND;
        Cause cause = is_defined && !libvirt_answers(e) ? domain_image_obstacle(e) : CAUSE_NONE;

        if (cause != CAUSE_NONE)
                return fail(d, cause);
        return find_off(d, knowledge.cause == CAUSE_OWN_KILL ? FINDING_ALREADY_FENCED : FINDING_ALREADY_OFF);
}

static KillStep examine(Deciding *d) {
        Evaluation *e = d->e;

        if (e->site->method == PROOF_UNAVAILABLE)
                return fail(d, CAUSE_NO_PROOF_METHOD);
        if (condition_is_active(fact_condition(e)))
                return examine_active(d);
        if (!libvirt_answers(e))
                domain_read_image(e);
        const Knowledge knowledge =
                domain_assess(e, d->request->is_exclusive ? PURPOSE_EXCLUSIVE : PURPOSE_FENCE);
        /* libvirt has given up on a process. Its exit says nothing about other hosts, where the domain may have been started as soon as
         * libvirt reported it as off. */
        if (knowledge.cause == CAUSE_LEFTOVER || knowledge.cause == CAUSE_EXITING)
                return wait_because(d, knowledge.cause);
        switch (knowledge.standing) {
        case STANDING_RUNNING:
                return examine_running_without_libvirt(d);
        case STANDING_OFF:
                return examine_off(d, knowledge);
        case STANDING_ELSEWHERE:
                return fail_elsewhere(d, knowledge.cause);
        case STANDING_UNDEFINED:
                return step_because(d, STEP_FAIL_UNDEFINED, knowledge.cause);
        default:
                return fail(d, knowledge.cause);
        }
}

KillStep kill_decide(Evaluation *e, const KillRequest *request, KillProgress progress, uint64_t now_usec) {
        Deciding deciding = { e, request, progress, now_usec }, *d = &deciding;

        switch ((KillStage) progress.stage) {
        case KILL_EXAMINING:
                return examine(d);
        case KILL_AFTER_BEGIN:
                return after_begin(d, KILL_ORDERED);
        case KILL_AFTER_QUIET_BEGIN:
                return after_begin(d, KILL_QUIET);
        case KILL_ORDERED:
        case KILL_QUIET:
                return end_target(d);
        case KILL_AFTER_ABORT:
                return after_abort(d);
        case KILL_AFTER_DESTROY:
                return after_destroy(d);
        case KILL_AFTER_AWAIT_STOP:
                return after_await_stop(d);
        case KILL_AFTER_SIGNAL:
                return after_signal(d);
        case KILL_NOTING:
                return note_fence(d);
        case KILL_AFTER_NOTE:
                return after_note(d);
        case KILL_AFTER_GRANT:
                return outcome(d) == OUTCOME_DONE ? clear_image(d) : fail(d, CAUSE_NO_GRANT);
        case KILL_CLEARING:
                return clear_image(d);
        case KILL_AFTER_SET_ASIDE:
                return after_set_aside(d);
        default:
                assert(progress.stage == KILL_CONFIRMING || progress.stage == KILL_CONFIRMING_REMOVAL);
                return confirm(d);
        }
}

/* The intent log */

StoredProgress kill_progress_store(const KillProgress *progress) {
        bool is_quiet = progress->stage == KILL_QUIET || progress->stage == KILL_AFTER_QUIET_BEGIN;

        return (StoredProgress){ is_quiet ? KILL_QUIET : KILL_ORDERED, progress->doubt, progress->origin };
}

KillProgress kill_progress_resume(StoredProgress stored) {
        return (KillProgress){ .stage = stored.stage == KILL_QUIET ? KILL_QUIET : KILL_ORDERED,
                .doubt = stored.doubt < _DOUBT_MAX ? stored.doubt : DOUBT_UNDECIDED,
                .origin = stored.origin < _ORIGIN_MAX ? stored.origin : ORIGIN_UNKNOWN };
}

/* The prediction */

/* With peers, a request waits for a migration that is making progress, or follows it. */
static bool stays_in_the_way(Evaluation *e) {
        Condition condition = fact_condition(e);

        return !e->site->has_peers || condition == CONDITION_PAUSED_POST_COPY_FAILED ||
               condition == CONDITION_RUNNING_POST_COPY_FAILED;
}

/* The one thing that the rules of the kill learn only by trying. */
static Cause predict_abort(Evaluation *e) {
        Condition condition = fact_condition(e);
        bool is_copying = is_local_qemu(e) ? fact_status(e).job != STATUS_JOB_SENT
                                           : condition != CONDITION_PAUSED_MIGRATION;

        if (!is_copying || condition == CONDITION_PAUSED_POST_COPY ||
                condition == CONDITION_PAUSED_POST_COPY_FAILED)
                return CAUSE_WOULD_BE_LATE;
        if (!condition_is_paused(condition))
                return CAUSE_NONE;
        Presence answers = fact_monitor_answers(e);
        return answers == PRESENCE_YES  ? CAUSE_NONE
               : answers == PRESENCE_NO ? CAUSE_QEMU_SILENT
                                        : CAUSE_QEMU_NOT_ASKED;
}

Cause kill_predict(Evaluation *e) {
        const Deciding d = { e, &(KillRequest){}, .now_usec = 1 };
        Condition condition = fact_condition(e);
        Cause cause = CAUSE_NONE;

        if (!condition_is_active(condition))
                return CAUSE_NONE;
        if (!e->site->has_peers && (may_be_split(&d) || is_marked_as_split(e)))
                return CAUSE_WOULD_SPLIT;
        /* This spares the status of a healthy host a look at each job. A migration of such a domain can be aborted, or shows in an event. */
        if (condition == CONDITION_RUNNING || condition == CONDITION_HALTED)
                return CAUSE_NONE;
        switch (settle(&d, true, &cause)) {
        case SETTLEMENT_FAIL:
                return cause;
        case SETTLEMENT_ABORT:
                return stays_in_the_way(e) ? predict_abort(e) : CAUSE_NONE;
        case SETTLEMENT_WAIT:
                return course(e) == COURSE_ARRIVING && stays_in_the_way(e) ? CAUSE_WOULD_ARRIVE : CAUSE_NONE;
        default:
                return CAUSE_NONE;
        }
}

/* The reply */

WorkerMigration kill_migration(const KillProgress *progress, uint64_t age_usec) {
        if (progress->finding != FINDING_TERMINATED)
                return WORKER_MIGRATION_NONE;
        if (progress->doubt == DOUBT_SPLIT_BRAIN)
                return WORKER_MIGRATION_RECENT;
        if (progress->origin == ORIGIN_BOOT)
                return WORKER_MIGRATION_NONE;
        return age_usec > NOTICED_USEC ? WORKER_MIGRATION_OLD : WORKER_MIGRATION_RECENT;
}

const char *proof_to_string(Proof proof) {
        static const char *const names[_PROOF_MAX] = { "", "pidfd", "signal", "state", "no-process" };

        assert(proof < _PROOF_MAX);
        return names[proof];
}

/* A guest's target can only come back through us, and "on" waits. Anyone else may run virsh next, or start the domain on another host. */
uint64_t kill_reply_time(const FenceRequest *request, const IntentRecord *last) {
        bool is_guest = requester_uuid(&request->requester)[0] || request->requester.port[0] ||
                        request->requester.cid > 0;
        bool libvirt_has_answered = streq(last->proof, proof_to_string(PROOF_PIDFD));

        if (is_guest || fence_request_wish(request) != ACTION_OFF || !libvirt_has_answered || last->started)
                return 0;
        return last->dead_usec + CLEANUP_WAIT_USEC;
}
