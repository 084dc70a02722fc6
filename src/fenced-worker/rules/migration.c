/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "rules/migration.h"

#include "rules/domain.h"

/* For a paused domain: its memory is being sent for the last time, or has been. */
static bool is_switchover(Condition condition) {
        return condition == CONDITION_PAUSED_MIGRATION || condition == CONDITION_PAUSED_POST_COPY ||
               condition == CONDITION_PAUSED_POST_COPY_FAILED;
}

/* A domain that was paused before its migration keeps its reason. The last job may be that of an earlier instance. */
static bool was_sent_while_paused(Evaluation *e) {
        Condition condition = fact_condition(e);

        return is_local_qemu(e) && (condition_is_idle(condition) || condition == CONDITION_PAUSED_OTHER) &&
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

Course migration_course(Evaluation *e) {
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

uint64_t migration_abort_deadline(const Deciding *d) {
        if (settle_undecided(d) != SETTLEMENT_WAIT)
                return 0;
        uint64_t last_usec = wait_deadline(d) - KILL_REPLY_MARGIN_USEC;
        return is_switchover(fact_condition(d->e)) ? last_usec
                                                   : min_usec(last_usec, settling_since(d) + PATIENCE_USEC);
}

bool migration_was_aborted_early(const Deciding *d) {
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
        return migration_was_aborted_early(d) ? SETTLEMENT_WAIT : SETTLEMENT_ABORT;
}

Settlement migration_settle(const Deciding *d, bool may_abort, Cause *ret_cause) {
        Evaluation *e = d->e;

        switch (migration_course(e)) {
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

bool migration_settles_without_abort(Deciding *d, KillStep *ret) {
        Cause cause = CAUSE_NONE;
        Settlement settlement = migration_settle(d, false, &cause);

        if (settlement != SETTLEMENT_FAIL && settlement != SETTLEMENT_WAIT)
                return true;
        *ret = settlement == SETTLEMENT_WAIT ? wait_because(d, cause) : fail(d, cause);
        return false;
}

bool migration_may_be_split(const Deciding *d) {
        bool has_resumed =
                fact_condition(d->e) == CONDITION_RUNNING_CANCELLED || events(d)->has_resumed_after_sending;

        return has_resumed && !migration_was_aborted_early(d);
}
