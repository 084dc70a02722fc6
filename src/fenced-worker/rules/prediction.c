/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Predicts the outcome of a kill with the kill's own rules. */

#include "rules/domain.h"
#include "rules/kill.h"
#include "rules/migration.h"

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
        if (condition_is_running(condition))
                return CAUSE_NONE;
        Presence answers = fact_monitor_answers(e);
        return answers == PRESENCE_YES  ? CAUSE_NONE
               : answers == PRESENCE_NO ? CAUSE_QEMU_SILENT
                                        : CAUSE_QEMU_NOT_ASKED;
}

static Cause predict_migration(Evaluation *e) {
        const Deciding d = { e, &(KillRequest){}, .now_usec = 1 };
        Condition condition = fact_condition(e);
        Cause cause = CAUSE_NONE;

        if (!condition_is_active(condition))
                return CAUSE_NONE;
        if (!e->site->has_peers && (migration_may_be_split(&d) || is_marked_as_split(e)))
                return CAUSE_WOULD_SPLIT;
        /* This spares the status of a healthy host a look at each job. A migration of such a domain can be aborted, or shows in an event. */
        if (condition == CONDITION_RUNNING)
                return CAUSE_NONE;
        switch (migration_settle(&d, true, &cause)) {
        case SETTLEMENT_FAIL:
                return cause;
        case SETTLEMENT_ABORT:
                return stays_in_the_way(e) ? predict_abort(e) : CAUSE_NONE;
        case SETTLEMENT_WAIT:
                return migration_course(e) == COURSE_ARRIVING && stays_in_the_way(e) ? CAUSE_WOULD_ARRIVE
                                                                                     : CAUSE_NONE;
        default:
                return CAUSE_NONE;
        }
}

Cause kill_predict(Evaluation *e) {
        return predict_migration(e) ?: domain_write_obstacle(e);
}
