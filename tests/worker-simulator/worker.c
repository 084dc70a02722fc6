/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The loop of a worker around the real rules. A move is one observation, or one part of a step. */

#include "world.h"

/* The clock runs only while the rules wait, and then in leaps: past their patience, and soon past the deadline. */
#define BEGIN_USEC    (1000 * USEC_PER_SEC)
#define LEAP_USEC     (7 * USEC_PER_SEC)
#define DEADLINE_USEC (BEGIN_USEC + 2 * LEAP_USEC)

void worker_begin(Run *run, Question question) {
        World *w = &run->world;

        w->worker.question = (uint8_t) question;
        w->worker.progress = KILL_PROGRESS_INITIAL;
}

static void finish(Run *run) {
        memset(&run->world.worker, 0, sizeof(Worker));
        run->world.truth = (Truth){};
        if (run->world.domain.call >= CALL_SUCCEEDED)
                run->world.domain.call = CALL_NONE;
}

void worker_receive_events(World *w) {
        if (w->worker.is_connected)
                w->worker.facts.events = w->worker.emitted;
}

void worker_disconnect(World *w) {
        w->worker.is_connected = false;
        w->worker.emitted = w->worker.facts.events;
}

void worker_replace(World *w) {
        Worker *worker = &w->worker;
        const StoredProgress stored = worker->stored;
        uint8_t target = worker->target;

        memset(worker, 0, sizeof(*worker));
        worker->question = QUESTION_OFF;
        worker->stored = stored;
        worker->progress = kill_progress_resume(stored);
        worker->target = target;
        worker->target_is_gone = w->domain.pid != target || w->domain.qemu == QEMU_ABSENT;
        worker->has_intent = worker->facts.is_granted = true;
        worker->facts.events.are_missing = worker->emitted.are_missing = true;
}

void worker_end_step(World *w, ActionOutcome outcome) {
        Worker *worker = &w->worker;

        worker->facts.outcome = (uint8_t) outcome;
        worker->has_step = worker->was_quiet = worker->saw_memory = false;
        worker->step = worker->part = 0;
        worker->before = (Files){};
        if (w->domain.call >= CALL_SUCCEEDED)
                w->domain.call = CALL_NONE;
}

/* Steps */

static void wait_for(World *w, bool is_long) {
        Worker *worker = &w->worker;

        if (is_long && worker->progress.settling_usec > 0)
                worker->n_long_waits++;
        worker_receive_events(w);
        if (!worker->facts.is_granted)
                worker->facts.events = worker->emitted = (Events){};
}

static bool await_stop(World *w) {
        if (w->worker.is_connected && (w->domain.call == CALL_SENT || w->domain.call == CALL_EXECUTING))
                return false;
        worker_receive_events(w);
        return true;
}

static void note_fence(World *w) {
        w->domain.image_is_noted = w->domain.image != IMAGE_ABSENT;
}

static ActionOutcome set_aside(World *w) {
        Domain *d = &w->domain;
        Worker *worker = &w->worker;
        bool had_image = d->image != IMAGE_ABSENT || d->has_image_flag;

        worker->facts.events.has_paused = worker->emitted.has_paused = false;
        worker->facts.events.are_missing = worker->emitted.are_missing = false;
        note_fence(w);
        if (w->daemon != DAEMON_SERVING)
                return OUTCOME_FAILED;
        d->image = IMAGE_ABSENT;
        d->has_image_flag = d->image_is_noted = d->image_is_paused = w->truth.image_is_later = false;
        return had_image ? OUTCOME_DONE : OUTCOME_NEEDLESS;
}

static void record_end(World *w) {
        const LogInstance log = log_read(w, &w->files.log);

        if (w->worker.target != w->domain.pid)
                return;
        w->records.is_refuted = w->files.away > 0;
        if ((!w->records.hook_is_active || w->worker.facts.events.has_stopped) && log.is_read)
                w->records.accounted = (uint8_t) (log_mark(&log) / USEC_PER_SEC);
}

static void reach_libvirt(Run *run) {
        Worker *worker = &run->world.worker;

        if (run->world.daemon != DAEMON_SERVING) {
                const KillStep failure = {
                        .kind = STEP_FAIL, .cause = CAUSE_NO_LIBVIRT, .progress = worker->progress
                };

                check_step(run, &failure);
                finish(run);
        } else if (!worker->facts.is_granted) {
                memset(worker, 0, sizeof(*worker));
                worker_begin(run, QUESTION_OFF);
        } else {
                worker_disconnect(&run->world);
                worker_end_step(&run->world, OUTCOME_FAILED);
        }
}

static bool execute(Run *run, unsigned choice) {
        World *w = &run->world;
        ActionOutcome outcome = OUTCOME_DONE;

        if (choice > (w->worker.step == STEP_WAIT ? 1 : 0))
                return false;
        switch ((StepKind) w->worker.step) {
        case STEP_NEED_LIBVIRT:
                reach_libvirt(run);
                return true;
        case STEP_WAIT:
                /* The rules risk more once their patience has ended, so safety needs no brief wait before that. */
                wait_for(w,
                        choice == 0 || (run->scenario->checks_only_safety && w->worker.n_long_waits == 0));
                break;
        case STEP_AWAIT_STOP:
        case STEP_AWAIT_STOP_BRIEFLY:
                if (!await_stop(w))
                        return false;
                break;
        case STEP_SET_ASIDE:
                outcome = set_aside(w);
                break;
        case STEP_RECORD_END:
                record_end(w);
                break;
        case STEP_NOTE_FENCE:
                note_fence(w);
                break;
        default:
                return change_execute(w);
        }
        worker_end_step(w, outcome);
        return true;
}

/* Decisions */

static void trace_decision(const Run *run, const char *word, Cause cause) {
        const Worker *worker = &run->world.worker;
        char result[64], line[RULES_LINE_SIZE];

        if (!run->trace)
                return;
        (void) snprintf(result, sizeof(result), "%s%s%s", word, cause ? " " : "",
                cause ? cause_to_string(cause) : "");
        rules_line_format(&run->scenario->site, &worker->facts,
                worker->question == QUESTION_OFF ? &worker->progress : NULL, result, line);
        (void) fprintf(run->trace, "      %s\n", line);
}

static void take_step(Run *run, const KillStep *step) {
        World *w = &run->world;
        Worker *worker = &w->worker;

        trace_decision(run, step_kind_to_string(step->kind), step->cause);
        check_step(run, step);
        if (step->kind < STEP_NEED_LIBVIRT) {
                if (step->kind == STEP_SUCCEED && step->progress.finding == FINDING_TERMINATED)
                        w->records.killed_pid = worker->target;
                finish(run);
                return;
        }
        if (step->kind == STEP_BEGIN) {
                worker->target = (uint8_t) worker->facts.pid_file.pid;
                worker->target_is_gone = false;
                worker->has_intent = true;
                w->records.killed_pid = 0;
        }
        if (step->kind >= STEP_BEGIN && step->kind <= STEP_SIGNAL)
                worker->stored = kill_progress_store(&step->progress);
        if (step->kind == STEP_DESTROY || step->kind == STEP_DESTROY_QUIET)
                worker->facts.events.has_stopped = worker->emitted.has_stopped = false;
        worker->progress = step->progress;
        if (worker->progress.settling_usec == 0)
                worker->n_long_waits = 0;
        facts_forget(&worker->facts);
        w->truth.is_young = false;
        if (step->kind == STEP_GRANT || step->kind == STEP_BEGIN) {
                worker->facts.is_granted = true;
                worker_end_step(w, OUTCOME_DONE);
                return;
        }
        worker->facts.outcome = OUTCOME_FAILED;
        worker->has_step = true;
        worker->step = (uint8_t) step->kind;
}

static Knowledge answer(Evaluation *e, Question question) {
        if (question == QUESTION_STATUS)
                return domain_assess(e, PURPOSE_STATUS);
        if (question == QUESTION_LIST)
                return (Knowledge){ domain_is_listed_as_running(e) ? STANDING_RUNNING : STANDING_STOPPED };
        if (question == QUESTION_START)
                return domain_assess_start(e, false).knowledge;
        Cause cause =
                question == QUESTION_ABSENCE ? domain_absence(e, (AbsenceQuestion){}) : kill_predict(e);
        return (Knowledge){ cause == CAUSE_NONE ? STANDING_OFF : STANDING_UNKNOWN, cause };
}

/* Returns the source that the rules need, or acts on their result. */
static Source decide(Run *run) {
        static const KillRequest request = { .deadline_usec = DEADLINE_USEC,
                .requester_deadline_usec = DEADLINE_USEC };
        const Worker *worker = &run->world.worker;
        Evaluation e = { &run->scenario->site, &worker->facts };

        if (worker->question == QUESTION_OFF) {
                const KillStep step = kill_decide(
                        &e, &request, worker->progress, BEGIN_USEC + worker->n_long_waits * LEAP_USEC);

                if (e.missing == SOURCE_NONE)
                        take_step(run, &step);
                return e.missing;
        }
        run->answer = answer(&e, worker->question);
        if (e.missing == SOURCE_NONE) {
                trace_decision(run, standing_to_string(run->answer.standing), run->answer.cause);
                check_answer(run);
                finish(run);
        }
        return e.missing;
}

/* A decision takes no time, so it belongs to the move before it. */
static void decide_all(Run *run) {
        Worker *worker = &run->world.worker;

        worker->missing = SOURCE_NONE;
        while (worker->question != QUESTION_NONE && !worker->has_step && worker->missing == SOURCE_NONE) {
                Source source = decide(run);
                bool goes_on = run->scenario->decides_at_once && source != SOURCE_NONE &&
                               worker->facts.observed != 0 && !source_needs_sharing(&run->world, source);

                if (!goes_on || !source_observe(run, source))
                        worker->missing = (uint8_t) source;
        }
}

static bool observe(Run *run, unsigned choice) {
        World *w = &run->world;
        Source source = w->worker.missing;
        bool misses_write = source == SOURCE_WRITES && w->domain.has_write && choice == 1;

        if (source_needs_sharing(w, source))
                w->sharing = (uint8_t) (SHARING_LOCAL + choice);
        else if (choice > 0 && !misses_write)
                return false;
        if (!source_observe(run, source))
                return false;
        if (misses_write)
                w->worker.facts.writes = WRITES_UNKNOWN;
        if (run->trace)
                (void) fprintf(run->trace, "    the worker observes: %s\n", source_names[source]);
        return true;
}

static bool move(Run *run, unsigned choice) {
        const Worker *worker = &run->world.worker;
        StepKind step = worker->step;

        if (worker->has_step) {
                if (!execute(run, choice))
                        return false;
                if (run->trace)
                        (void) fprintf(run->trace, "    the worker executes: %s%s\n",
                                step_kind_to_string(step), worker->has_step ? ", in part" : "");
        } else if (worker->missing == SOURCE_NONE ? choice > 0 : !observe(run, choice))
                return false;
        decide_all(run);
        return true;
}

static bool move_first_way(Run *run) {
        return move(run, 0);
}

static bool move_second_way(Run *run) {
        return move(run, 1);
}

static bool move_third_way(Run *run) {
        return move(run, 2);
}

static bool receive_events(Run *run) {
        World *w = &run->world;

        if (!run->scenario->has_early_events ||
                memcmp(&w->worker.emitted, &w->worker.facts.events, sizeof(Events)) == 0)
                return false;
        worker_receive_events(w);
        w->worker.missing = SOURCE_NONE;
        return true;
}

static bool request(Run *run, Question question) {
        worker_begin(run, question);
        decide_all(run);
        return true;
}

static bool request_off(Run *run) {
        return request(run, QUESTION_OFF);
}

static bool request_status(Run *run) {
        return request(run, QUESTION_STATUS);
}

static bool request_absence(Run *run) {
        return request(run, QUESTION_ABSENCE);
}

/* Only what the start makes of the writes is checked here. tests/start-simulator has the rest. */
static bool request_start(Run *run) {
        return run->world.faults & FAULT_WRITE && request(run, QUESTION_START);
}

const Move worker_moves[] = {
        { MOVE_WORKER, move_first_way },
        { MOVE_WORKER, move_second_way },
        { MOVE_WORKER, move_third_way },
        { MOVE_POSSIBLE, receive_events, "the events reach the worker" },
        { MOVE_REQUEST, request_off, "request: off" },
        { MOVE_REQUEST, request_status, "request: status" },
        { MOVE_REQUEST, request_absence, "request: absence" },
        { MOVE_REQUEST, request_start, "request: on" },
        {},
};
