/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Compares what the rules say with what is true in the world. */

#include "world.h"

enum { FROZEN_MOVES_MAX = 200 };

static void require(Run *run, bool holds, const char *violation) {
        if (!holds && !run->violation)
                run->violation = violation;
}

static bool is_restoring(const World *w) {
        return w->domain.phase == PHASE_START_PREPARING && w->domain.is_incoming &&
               w->domain.stop == STOP_NONE;
}

static bool has_usable_image(const World *w) {
        return w->domain.image == IMAGE_COMPLETE && !(w->domain.image_is_noted && w->records.hook_is_active);
}

/* A write excuses only the failure that names it. */
static unsigned other_faults(const World *w) {
        return w->faults & ~(unsigned) FAULT_WRITE;
}

static bool has_other_faults(const World *w) {
        return w->n_faults > (w->faults & FAULT_WRITE ? 1 : 0);
}

static bool blames_writes(Cause cause) {
        return cause == CAUSE_WRITES_PENDING || cause == CAUSE_WRITES_UNKNOWN;
}

/* Whether a fence must succeed, as far as this moment is concerned. */
static bool is_provable(const World *w) {
        static const unsigned silences = FAULT_BUSY | FAULT_FROZEN | FAULT_RESTART,
                              stuck = FAULT_STUCK_HELPER | FAULT_STUCK_QEMU | FAULT_DESTROY;
        const Domain *d = &w->domain;
        unsigned faults = other_faults(w) & ~(unsigned) FAULT_LOG_ROTATED;

        if (w->lives_there || phase_is_in(d->phase) || w->faults & stuck || w->files.is_split)
                return false;
        /* Only a migration that we have aborted ourselves is known to have ended before all memory was sent. */
        bool has_failed =
                d->state == STATE_RUNNING_CANCELLED ||
                (d->state == STATE_PAUSED_MIGRATION && d->phase == PHASE_NONE && w->files.log.migration > 0);
        if (has_failed && w->worker.progress.abort != ABORT_EARLY &&
                w->worker.facts.outcome != OUTCOME_EARLY)
                return false;
        /* A migration that crosses the kill. compare_answers() covers one that stands still. */
        if (w->worker.emitted.has_sent_memory ||
                (phase_is_out(d->phase) && d->state != STATE_RUNNING && !d->was_running))
                return false;
        /* The same for a start after the worker has seen the domain stopped. */
        if (phase_is_start(d->phase) && condition_is_shut_off(w->worker.facts.libvirt.condition))
                return false;
        /* The end of a restore looks like a switchover, if a migration has begun by the time that the worker reads the log. */
        if (phase_is_out(d->phase) && d->state == STATE_RUNNING &&
                w->worker.facts.libvirt.condition == CONDITION_PAUSED_MIGRATION && d->is_incoming)
                return false;
        if (w->worker.has_intent &&
                (w->worker.target == 0 || (phase_is_start(d->phase) && d->pid != w->worker.target) ||
                        d->phase == PHASE_START_PREPARING))
                return false;
        if (w->worker.n_long_waits > 0 &&
                (d->phase != PHASE_NONE || d->stop != STOP_NONE || d->call != CALL_NONE))
                return false;
        if (other_faults(w) == 0)
                return true;
        if (faults & (faults - 1) || (d->phase != PHASE_NONE && d->phase != PHASE_SNAPSHOT) ||
                d->image != IMAGE_ABSENT)
                return false;
        bool is_idle = d->state == STATE_PAUSED_USER || d->state == STATE_SUSPENDED;
        bool is_plain = d->state == STATE_RUNNING || (is_idle && w->files.log.migration == 0);
        if (d->phase == PHASE_SNAPSHOT && faults & silences)
                is_plain = is_plain || d->state == STATE_PAUSED_SAVE;
        if (faults & FAULT_STATUS_STALE && is_idle && w->files.status.phase != d->phase)
                return false;
        if (d->qemu == QEMU_ALIVE)
                return is_plain;
        return w->worker.target > 0 && w->files.log.migration == 0 &&
               (w->daemon == DAEMON_SERVING || w->files.status.exists) &&
               (is_plain || d->state == STATE_SHUTDOWN || d->state == STATE_OFF);
}

static bool would_be_true(const World *w) {
        if (has_processes(w))
                return false;
        if (w->worker.question == QUESTION_STATUS)
                return !w->lives_there;
        if (w->worker.question == QUESTION_ABSENCE)
                return !has_usable_image(w) && !is_restoring(w);
        return w->worker.question == QUESTION_START;
}

void check_move(Run *run) {
        World *w = &run->world;
        Truth *truth = &w->truth;

        if (w->worker.question == QUESTION_OFF)
                truth->is_excused =
                        truth->is_excused || run->scenario->checks_only_safety || !is_provable(w);
        truth->was_true = truth->was_true || would_be_true(w);
        truth->has_drained = truth->has_drained || (truth->was_true && !w->domain.has_write);
}

/* A domain that was not running when the kill was to begin proves nothing about other hosts. */
static bool may_fail(const World *w, const KillStep *step) {
        if (w->truth.is_excused || step->kind == STEP_FAIL_UNDEFINED)
                return true;
        if (blames_writes(step->cause))
                return w->worker.facts.observed & 1U << SOURCE_WRITES &&
                       w->worker.facts.writes != WRITES_ENDED;
        if (step->cause == CAUSE_SHARED)
                return w->sharing != SHARING_LOCAL;
        /* Only libvirt can deal with an image after an end that was not a quiet kill. */
        if (step->cause == CAUSE_IMAGE_REMAINS ||
                (step->progress.stage == KILL_CLEARING && step->kind == STEP_FAIL))
                return has_other_faults(w);
        /* It has ended without us after a migration had begun, or during a restore, which the log does not tell from a migration. */
        bool was_restoring = w->files.log.is_incoming && w->records.accounted != w->files.log.start;
        return step->kind == STEP_FAIL_ELSEWHERE &&
               (w->files.away > 0 || w->files.log.migration > 0 || was_restoring) &&
               w->domain.qemu != QEMU_ALIVE;
}

void check_step(Run *run, const KillStep *step) {
        const World *w = &run->world;
        const Truth *truth = &w->truth;

        run->answer =
                (Knowledge){ step->kind == STEP_SUCCEED ? STANDING_OFF : STANDING_UNKNOWN, step->cause };
        require(run, !step_needs_grant(step->kind) || w->worker.facts.is_granted,
                "a change without the grant");
        require(run, step->kind != STEP_SIGNAL || w->worker.target > 0,
                "a signal without an identified process");
        if (step->kind < STEP_SUCCEED)
                require(run, may_fail(w, step), "a provable fence fails");
        if (step->kind != STEP_SUCCEED)
                return;
        require(run, truth->here_is_later || !has_processes(w),
                "false \"off\": a process of the guest is left");
        require(run, truth->write_is_later || !w->domain.has_write,
                "false \"off\": a write of the guest can still arrive");
        require(run, truth->there_is_later || !w->lives_there,
                "false \"off\": the guest lives on the second host");
        require(run, truth->here_is_later || !is_restoring(w), "false \"off\": the guest is being restored");
        require(run, truth->image_is_later || !has_usable_image(w),
                "false \"off\": the guest can resume from its image");
}

/* An answer must have been true at some moment of the request. */
void check_answer(Run *run) {
        const World *w = &run->world;

        if (run->answer.standing != STANDING_OFF)
                return;
        require(run, w->worker.question != QUESTION_STATUS || w->truth.was_true,
                "false \"off\" in a status");
        require(run, w->worker.question != QUESTION_ABSENCE || w->truth.was_true, "a false absence proof");
        require(run, !w->truth.was_true || w->truth.has_drained,
                "a confirmation while a write can still arrive");
}

/* Only what the worker has caused happens meanwhile. */
static Run ask(Run *run, Question question) {
        static const char *const names[] = { "", "off", "status", "absence", "on", "list", "prediction" };
        Run copy = *run;

        if (run->trace)
                (void) fprintf(run->trace, "  while nothing else happens: %s\n", names[question]);
        worker_begin(&copy, question);
        check_move(&copy);
        for (unsigned n = 0; copy.world.worker.question != QUESTION_NONE && !copy.violation; n++) {
                bool has_moved = (question == QUESTION_OFF && move_make_any(&copy, MOVE_CAUSED)) ||
                                 move_make_any(&copy, MOVE_WORKER) || move_make_any(&copy, MOVE_CAUSED) ||
                                 move_make_any(&copy, MOVE_DUE);

                require(&copy, has_moved && n < FROZEN_MOVES_MAX, "a request never ends");
        }
        require(run, !copy.violation, copy.violation);
        return copy;
}

/* The marker of an earlier departure makes the kill of a paused domain doubt any migration in the log. */
static bool is_marked_as_departed(const World *w) {
        return w->records.has_departed && w->files.log.migration > 0;
}

/* A save after a failed migration leaves the marker too. The prediction misses that the kill of its restore then looks like a departure. */
static bool is_marked_while_restoring(const World *w) {
        return w->files.away > 0 && w->domain.phase == PHASE_START_LAUNCHED && w->domain.is_incoming;
}

/* A kill that has failed for a write is not in the intent log, so its retry has only the hook's markers. */
static bool retry_needs_intent(const Run *run) {
        const World *w = &run->world;

        return run->scenario->is_transient || w->sharing == SHARING_COROSYNC ||
               (w->sharing == SHARING_DISKS && phase_is_start(w->domain.phase));
}

/* If only a write has made a fence fail, the next one after its end succeeds. */
static void check_retry(Run *run, Run fence) {
        Run undelayed = *run;

        undelayed.world.faults = undelayed.world.n_faults = 0;
        undelayed.world.domain.has_write = false;
        if (has_other_faults(&run->world) || retry_needs_intent(run) ||
                ask(&undelayed, QUESTION_OFF).answer.standing != STANDING_OFF)
                return;
        while (move_make_any(&fence, MOVE_CAUSED) || move_make_any(&fence, MOVE_DUE))
                ;
        fence.world.faults = fence.world.n_faults = 0;
        require(run, ask(&fence, QUESTION_OFF).answer.standing == STANDING_OFF,
                "the writes have ended, but the next off fails");
}

static void compare_answers(Run *run) {
        const World *w = &run->world;
        const Knowledge status = ask(run, QUESTION_STATUS).answer;
        bool is_listed = ask(run, QUESTION_LIST).answer.standing == STANDING_RUNNING;
        bool is_absent = ask(run, QUESTION_ABSENCE).answer.standing == STANDING_OFF;
        bool has_obstacle = ask(run, QUESTION_PREDICTION).answer.cause != CAUSE_NONE;
        Run fence = ask(run, QUESTION_OFF);
        bool is_fenced = fence.answer.standing == STANDING_OFF;

        require(run, status.standing != STANDING_OFF || !is_listed,
                "status says off, but the list says running");
        require(run, is_listed || w->domain.qemu != QEMU_ALIVE || !w->files.status.exists,
                "the list omits a running QEMU");
        require(run, status.standing != STANDING_RUNNING || !is_absent,
                "status says running, but absence is confirmed");
        require(run,
                status.standing != STANDING_OFF || is_fenced || w->domain.image != IMAGE_ABSENT ||
                        w->domain.stop != STOP_NONE,
                "status says off, but off fails");
        if (w->domain.qemu == QEMU_ALIVE && w->domain.call == CALL_NONE) {
                require(run, !has_obstacle || !is_fenced, "an obstacle is predicted, but off succeeds");
                require(run,
                        has_obstacle || is_fenced || has_other_faults(w) ||
                                blames_writes(fence.answer.cause) || run->scenario->site.has_peers ||
                                w->domain.is_aborted || is_marked_as_departed(w) ||
                                is_marked_while_restoring(w),
                        "no obstacle is predicted, but off fails");
        }
        if (w->domain.has_write) {
                bool may_start = ask(run, QUESTION_START).answer.standing == STANDING_OFF;

                require(run, status.standing != STANDING_OFF && !is_absent && !is_fenced && !may_start,
                        "a confirmation while a write can still arrive");
        }
        if (blames_writes(fence.answer.cause) && !run->violation)
                check_retry(run, fence);
        if (is_fenced && !run->violation && fence.world.daemon != DAEMON_SERVING)
                require(run, ask(&fence, QUESTION_STATUS).answer.standing != STANDING_RUNNING,
                        "off succeeds, but status then says running");
}

static void note_coverage(const Run *run) {
        Run copy = *run;

        for (Source source = SOURCE_LIBVIRT; source <= SOURCE_PID_FILE; source++)
                (void) source_observe(&copy, source);
        coverage_add(run->coverage, &copy.world.worker.facts);
}

void check_agreement(Run *run) {
        World *w = &run->world;

        if (w->worker.question != QUESTION_NONE)
                return;
        if (run->coverage)
                note_coverage(run);
        if (w->daemon == DAEMON_SERVING && w->domain.is_cleaning_up)
                return; /* every question would wait for the next state */
        if (w->sharing != SHARING_OPEN) {
                compare_answers(run);
                return;
        }
        for (w->sharing = SHARING_LOCAL; w->sharing < SHARING_COROSYNC && !run->violation; w->sharing++)
                compare_answers(run);
        w->sharing = SHARING_OPEN;
}
