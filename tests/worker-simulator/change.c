/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Imitates how fenced-change aborts a migration, destroys a domain and sends signals. The world moves between the parts of each. */

#include "world.h"

typedef enum Part { PART_SAMPLE = 0, PART_ACT, PART_AWAIT_EXIT, PART_AWAIT_RETURN } Part;

static bool go_on(World *w, Part part) {
        w->worker.part = (uint8_t) part;
        return true;
}

static bool end(World *w, ActionOutcome outcome) {
        worker_end_step(w, outcome);
        return true;
}

static bool abort_job(World *w) {
        Worker *worker = &w->worker;
        const Domain *d = &w->domain;

        if (!worker->is_connected)
                return end(w, OUTCOME_FAILED);
        if (d->is_cleaning_up)
                return false;
        if (worker->part == PART_SAMPLE) {
                worker->saw_memory = d->qemu == QEMU_ALIVE &&
                                     (d->phase == PHASE_OUT_COPYING || d->phase == PHASE_OUT_SWITCHOVER);
                return go_on(w, PART_ACT);
        }
        ActionOutcome outcome = libvirt_abort(w);
        return end(w, outcome == OUTCOME_DONE && worker->saw_memory ? OUTCOME_EARLY : outcome);
}

static void sample(World *w) {
        DomainFiles files;

        files_read(w, &w->files, &files);
        if (w->domain.qemu != QEMU_ALIVE || w->files.status.pid != w->domain.pid ||
                files_activity(&files) != ACTIVITY_QUIET)
                return;
        w->worker.was_quiet = true;
        w->worker.before = w->files;
        w->records.aborted = (uint8_t) (files.log.migration_usec / USEC_PER_SEC);
}

static bool sampled_process_exists(const World *w) {
        return w->worker.was_quiet && w->worker.before.status.pid == w->domain.pid &&
               w->domain.qemu != QEMU_ABSENT;
}

static bool has_stayed_quiet(const World *w) {
        DomainFiles before, after;

        files_read(w, &w->worker.before, &before);
        files_read(w, &w->files, &after);
        before.has_space = true; /* or it was not needed */
        return files_stayed_quiet(&before, &after);
}

static bool send_signals(World *w) {
        switch ((Part) w->worker.part) {
        case PART_SAMPLE:
                sample(w);
                return w->worker.was_quiet ? go_on(w, PART_ACT) : end(w, OUTCOME_REFUSED);
        case PART_ACT:
                if (sampled_process_exists(w))
                        qemu_end(w, true);
                return go_on(w, PART_AWAIT_EXIT);
        default:
                return !sampled_process_exists(w) &&
                       end(w, has_stayed_quiet(w) ? OUTCOME_DONE : OUTCOME_UNPROVEN);
        }
}

static bool await_return(World *w) {
        Domain *d = &w->domain;

        if (d->call == CALL_SUCCEEDED || d->call == CALL_FAILED)
                return end(w, d->call == CALL_SUCCEEDED ? OUTCOME_DONE : OUTCOME_FAILED);
        return w->daemon != DAEMON_SERVING && end(w, OUTCOME_FAILED);
}

static bool destroy(World *w) {
        Worker *worker = &w->worker;
        Domain *d = &w->domain;

        if (worker->part == PART_SAMPLE) {
                if (w->daemon != DAEMON_SERVING)
                        return end(w, OUTCOME_FAILED);
                sample(w);
                if (d->call != CALL_EXECUTING)
                        d->call = CALL_SENT;
                return go_on(w, worker->was_quiet ? PART_AWAIT_EXIT : PART_AWAIT_RETURN);
        }
        if (worker->part == PART_AWAIT_RETURN || d->call >= CALL_SUCCEEDED)
                return await_return(w);
        if (sampled_process_exists(w) && d->qemu == QEMU_ALIVE && w->daemon != DAEMON_SERVING) {
                qemu_end(w, false); /* a QEMU that was quiet gets SIGKILL if libvirt takes too long */
                return true;
        }
        if (sampled_process_exists(w))
                return await_return(w);
        if (worker->step == STEP_DESTROY_QUIET && has_stayed_quiet(w))
                return end(w, OUTCOME_EXITED);
        worker->was_quiet = false;
        worker->before = (Files){};
        return go_on(w, PART_AWAIT_RETURN);
}

bool change_execute(World *w) {
        if (w->worker.step == STEP_ABORT)
                return abort_job(w);
        return w->worker.step == STEP_SIGNAL ? send_signals(w) : destroy(w);
}
