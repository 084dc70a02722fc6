/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Migrations to and from the second host. */

#include "world.h"

static bool is_at(const World *w, Phase phase) {
        return libvirt_works(w) && w->domain.phase == phase;
}

static bool can_advance(const World *w, Phase phase) {
        return is_at(w, phase) && w->domain.stop == STOP_NONE && !w->domain.is_aborted;
}

/* Outgoing */

static bool begin_outgoing(Run *run) {
        if (!libvirt_takes_job(&run->world))
                return false;
        libvirt_set(&run->world, run->world.domain.state, PHASE_OUT_BEGUN);
        return true;
}

static void perform(World *w, bool is_live) {
        w->time++;
        if (log_is_writable(w))
                w->files.log.migration = w->time;
        w->domain.is_live = is_live;
        if (is_live)
                libvirt_set(w, w->domain.state, PHASE_OUT_COPYING);
        else
                libvirt_pause(w, STATE_PAUSED_MIGRATION, PHASE_OUT_COPYING);
}

static bool copy_live(Run *run) {
        const Domain *d = &run->world.domain;

        if (!can_advance(&run->world, PHASE_OUT_BEGUN) || d->state > STATE_RUNNING_CANCELLED)
                return false;
        perform(&run->world, true);
        return true;
}

static bool copy_paused(Run *run) {
        if (!can_advance(&run->world, PHASE_OUT_BEGUN))
                return false;
        perform(&run->world, false);
        return true;
}

/* libvirt sets pause-before-switchover, so it sees the pause before the stream can complete. */
static bool switch_over(Run *run) {
        World *w = &run->world;

        if (!can_advance(w, PHASE_OUT_COPYING) || !w->domain.is_live)
                return false;
        w->domain.is_live = false;
        libvirt_pause(w, STATE_PAUSED_MIGRATION, PHASE_OUT_SWITCHOVER);
        return true;
}

static void hand_over(World *w) {
        w->lives_there = true;
        w->truth.there_is_later = w->truth.here_is_later;
}

static bool send_rest(Run *run) {
        World *w = &run->world;

        if (w->domain.is_live ||
                (!can_advance(w, PHASE_OUT_COPYING) && !can_advance(w, PHASE_OUT_SWITCHOVER)))
                return false;
        hand_over(w);
        w->domain.last_job_was_out = true;
        libvirt_set(w, w->domain.state, PHASE_OUT_SENT);
        return true;
}

static bool begin_post_copy(Run *run) {
        World *w = &run->world;

        if (!can_advance(w, PHASE_OUT_COPYING) || !w->domain.is_live)
                return false;
        hand_over(w);
        libvirt_pause(w, STATE_PAUSED_POST_COPY, PHASE_OUT_POST_COPY);
        return true;
}

static bool confirm(Run *run) {
        World *w = &run->world;

        if (!is_at(w, PHASE_OUT_SENT) &&
                (!can_advance(w, PHASE_OUT_POST_COPY) || w->domain.state != STATE_PAUSED_POST_COPY))
                return false;
        libvirt_set(w, w->domain.state, PHASE_OUT_CONFIRMED);
        libvirt_stop(w, STOP_DEPARTED);
        return true;
}

static bool fail_early(Run *run) {
        World *w = &run->world;

        if (!libvirt_works(w) || w->domain.phase < PHASE_OUT_BEGUN || w->domain.phase > PHASE_OUT_SWITCHOVER)
                return false;
        libvirt_resume(w, STATE_RUNNING_CANCELLED);
        return true;
}

static bool fail_by_abort(Run *run) {
        return run->world.domain.is_aborted && fail_early(run);
}

static bool fail_by_itself(Run *run) {
        return !run->world.domain.is_aborted && fail_early(run);
}

static void resume_after_finish(World *w) {
        w->domain.last_job_was_out = false;
        libvirt_resume(w, STATE_RUNNING_CANCELLED);
}

static bool fail_finish(Run *run) {
        World *w = &run->world;

        if (!is_at(w, PHASE_OUT_SENT))
                return false;
        w->lives_there = w->truth.there_is_later = false;
        resume_after_finish(w);
        return true;
}

static bool worker_relies_on_abort(const Worker *worker) {
        return worker->saw_memory || worker->facts.outcome == OUTCOME_EARLY;
}

static bool lose_finish(Run *run) {
        World *w = &run->world;

        if (!is_at(w, PHASE_OUT_SENT) || !w->domain.was_running || worker_relies_on_abort(&w->worker))
                return false;
        resume_after_finish(w);
        return true;
}

static bool lose_client(Run *run) {
        World *w = &run->world;

        if (!is_at(w, PHASE_OUT_SENT))
                return false;
        libvirt_set(w, w->domain.state, PHASE_NONE);
        return true;
}

static bool fail_post_copy(Run *run) {
        World *w = &run->world;

        if (can_advance(w, PHASE_OUT_POST_COPY) && w->domain.state == STATE_PAUSED_POST_COPY)
                libvirt_set(w, STATE_PAUSED_POST_COPY_FAILED, PHASE_OUT_POST_COPY);
        else if (can_advance(w, PHASE_IN_POST_COPY) && w->domain.state == STATE_RUNNING_POST_COPY)
                libvirt_set(w, STATE_RUNNING_POST_COPY_FAILED, PHASE_IN_POST_COPY);
        else
                return false;
        return true;
}

/* virDomainAbortJob() ends whatever job there is, and succeeds without effect once all memory has been sent. */
ActionOutcome libvirt_abort(World *w) {
        Domain *d = &w->domain;

        if (!state_is_active(d->state) || d->phase == PHASE_NONE || d->phase == PHASE_OUT_POST_COPY)
                return OUTCOME_REFUSED;
        if (phase_is_in(d->phase) || phase_is_start(d->phase) || w->faults & FAULT_MONITOR)
                return OUTCOME_STUCK;
        if (d->qemu != QEMU_ALIVE)
                return OUTCOME_FAILED;
        if (d->phase <= PHASE_OUT_SWITCHOVER || d->phase == PHASE_SAVE_WRITING)
                d->is_aborted = true;
        return OUTCOME_DONE;
}

/* Incoming */

static bool begin_incoming(Run *run) {
        World *w = &run->world;

        if (!libvirt_takes_start(w) || !w->lives_there || w->domain.image != IMAGE_ABSENT)
                return false;
        w->domain.is_incoming = w->domain.was_running = true;
        w->truth.here_is_later = w->truth.there_is_later;
        libvirt_set(w, STATE_PAUSED_STARTING, PHASE_IN_PREPARING);
        hook_prepare(w);
        return true;
}

static bool launch_incoming(Run *run) {
        if (!can_advance(&run->world, PHASE_IN_PREPARING))
                return false;
        libvirt_launch(&run->world, PHASE_IN_LAUNCHED);
        return true;
}

/* libvirt calls the hook before any memory has come, and not on arrival. */
static bool receive(Run *run) {
        if (!can_advance(&run->world, PHASE_IN_LAUNCHED))
                return false;
        libvirt_set(&run->world, STATE_PAUSED_MIGRATION, PHASE_IN_RECEIVING);
        hook_started(&run->world);
        return true;
}

static void take_over(World *w) {
        w->lives_there = w->truth.there_is_later = false;
        w->domain.is_complete = true;
}

static bool arrive(Run *run) {
        World *w = &run->world;

        if (!can_advance(w, PHASE_IN_RECEIVING) &&
                (!can_advance(w, PHASE_IN_POST_COPY) || w->domain.state != STATE_RUNNING_POST_COPY))
                return false;
        take_over(w);
        w->domain.last_job_was_out = false;
        libvirt_resume(w, STATE_RUNNING);
        return true;
}

static bool arrive_for_post_copy(Run *run) {
        if (!can_advance(&run->world, PHASE_IN_RECEIVING))
                return false;
        take_over(&run->world);
        libvirt_set(&run->world, STATE_RUNNING_POST_COPY, PHASE_IN_POST_COPY);
        return true;
}

static bool fail_incoming(Run *run) {
        World *w = &run->world;

        if (!can_advance(w, PHASE_IN_PREPARING) && !can_advance(w, PHASE_IN_LAUNCHED) &&
                !can_advance(w, PHASE_IN_RECEIVING))
                return false;
        libvirt_stop(w, STOP_FAILED);
        return true;
}

const Move migration_moves[] = {
        { MOVE_OPERATION, begin_outgoing, "virsh migrate" },
        { MOVE_CAUSED, fail_by_abort, "the abort ends the migration" },
        { MOVE_DUE, copy_live, "libvirt copies the memory of the running guest" },
        { MOVE_DUE, copy_paused, "libvirt copies the memory of the paused guest" },
        { MOVE_DUE, switch_over, "libvirt pauses the guest for the switchover" },
        { MOVE_DUE, send_rest, "the second host has all memory" },
        { MOVE_DUE, confirm, "the migration is confirmed" },
        { MOVE_POSSIBLE, begin_post_copy, "the guest continues on the second host with post-copy" },
        { MOVE_POSSIBLE, fail_by_itself, "the migration fails" },
        { MOVE_POSSIBLE, fail_finish, "the second host fails to run the guest" },
        { MOVE_POSSIBLE, fail_post_copy, "post-copy fails" },
        { MOVE_FAULT, lose_finish, "the second host runs the guest, but its reply is lost", FAULT_FINISH },
        { MOVE_FAULT, lose_client, "the client of the migration dies", FAULT_CLIENT },
        { MOVE_OPERATION, begin_incoming, "virsh migrate on the second host" },
        { MOVE_DUE, launch_incoming, "libvirt launches QEMU for the migration" },
        { MOVE_DUE, receive, "QEMU receives memory" },
        { MOVE_DUE, arrive, "the guest has arrived" },
        { MOVE_POSSIBLE, arrive_for_post_copy, "the guest continues here with post-copy" },
        { MOVE_POSSIBLE, fail_incoming, "the incoming migration fails" },
        {},
};
