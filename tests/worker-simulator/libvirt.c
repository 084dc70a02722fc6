/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* libvirt and QEMU, except for migrations: starts, saves, snapshots and stops. */

#include "world.h"

bool libvirt_works(const World *w) {
        return w->daemon <= DAEMON_BUSY && !w->domain.is_cleaning_up;
}

bool libvirt_takes_job(const World *w) {
        const Domain *d = &w->domain;

        return libvirt_works(w) && d->qemu == QEMU_ALIVE && d->phase == PHASE_NONE && !w->lives_there &&
               !w->truth.is_young;
}

bool libvirt_takes_start(const World *w) {
        return libvirt_works(w) && !state_is_active(w->domain.state) && w->domain.phase == PHASE_NONE &&
               !has_processes(w);
}

void libvirt_set(World *w, State state, Phase phase) {
        Domain *d = &w->domain;

        d->state = (uint8_t) state;
        d->phase = (uint8_t) phase;
        if (phase == PHASE_NONE)
                d->is_live = d->is_aborted = d->was_running = false;
        if (d->has_pid_file)
                status_write(w);
}

static bool is_running(const Domain *d) {
        return d->state == STATE_RUNNING || d->state == STATE_RUNNING_CANCELLED;
}

/* A guest that is paused already keeps its reason, and emits no event. */
void libvirt_pause(World *w, State state, Phase phase) {
        Events *events = &w->worker.emitted;

        if (!is_running(&w->domain)) {
                libvirt_set(w, w->domain.state, phase);
                return;
        }
        w->domain.was_running = true;
        libvirt_set(w, state, phase);
        if (!w->worker.is_connected)
                return;
        events->has_paused = true;
        if (state == STATE_PAUSED_MIGRATION || state == STATE_PAUSED_POST_COPY)
                events->has_sent_memory = true;
}

/* Also ends the job. */
void libvirt_resume(World *w, State state) {
        Events *events = &w->worker.emitted;

        if (!w->domain.was_running || w->domain.qemu != QEMU_ALIVE) {
                libvirt_set(w, w->domain.state, PHASE_NONE);
                return;
        }
        libvirt_set(w, state, PHASE_NONE);
        if (w->worker.is_connected && events->has_sent_memory) {
                events->has_sent_memory = false;
                events->has_resumed_after_sending = true;
        }
}

void libvirt_launch(World *w, Phase phase) {
        Domain *d = &w->domain;

        d->pid = ++w->time;
        d->qemu = QEMU_ALIVE;
        d->has_helper = d->has_pid_file = true;
        w->truth.process_is_later = w->worker.question != QUESTION_NONE;
        w->truth.is_young = w->worker.facts.observed != 0;
        if (!d->is_incoming)
                w->truth.here_is_later = w->truth.process_is_later;
        if (log_is_writable(w))
                w->files.log = (LogFile){ .start = w->time, .is_incoming = d->is_incoming };
        libvirt_set(w, STATE_PAUSED_STARTING, phase);
}

static void leave_write(World *w) {
        Domain *d = &w->domain;

        w->truth.write_is_later = w->truth.here_is_later && (w->truth.write_is_later || !d->has_write);
        d->has_write = true;
}

void qemu_end(World *w, bool by_sigterm) {
        Domain *d = &w->domain;

        if (d->qemu != QEMU_ALIVE)
                return;
        d->qemu = w->faults & (FAULT_STUCK_QEMU | FAULT_DESTROY) ? QEMU_STUCK : QEMU_ABSENT;
        d->has_helper = w->faults & FAULT_STUCK_HELPER;
        if (w->faults & FAULT_WRITE && d->stop < STOP_SAVED)
                leave_write(w);
        d->was_terminated = by_sigterm && w->daemon != DAEMON_DOWN;
        if (by_sigterm && log_is_writable(w))
                w->files.log.has_signal = true;
        if (d->stop == STOP_NONE)
                d->stop = d->was_terminated ? STOP_SHUTDOWN : STOP_CRASHED;
}

void libvirt_stop(World *w, Stop stop) {
        w->domain.stop = (uint8_t) stop;
        qemu_end(w, true);
}

/* The end of an instance */

static bool notice_shutdown(Run *run) {
        World *w = &run->world;

        if (!libvirt_works(w) || !w->domain.was_terminated)
                return false;
        w->domain.was_terminated = false;
        libvirt_set(w, STATE_SHUTDOWN, w->domain.phase);
        return true;
}

static void begin_cleanup(World *w, bool has_job) {
        Domain *d = &w->domain;

        d->is_cleaning_up = true;
        d->was_terminated = false;
        if (log_is_writable(w))
                w->files.log.stop = d->stop;
        hook_stopped(w, has_job);
}

static void end_cleanup(World *w) {
        Domain *d = &w->domain;
        State state = d->stop == STOP_DEPARTED ? STATE_OFF_MIGRATED
                      : d->stop == STOP_SAVED  ? STATE_OFF_SAVED
                                               : STATE_OFF;
        bool is_saving = d->phase == PHASE_SAVE_WRITING || d->phase == PHASE_SAVE_WRITTEN;

        if (w->worker.is_connected) {
                w->worker.emitted.has_stopped = true;
                if (d->stop == STOP_DEPARTED)
                        w->worker.emitted.has_sent_memory = true;
        }
        if (d->call == CALL_EXECUTING)
                d->call = CALL_SUCCEEDED;
        w->files.status = (StatusFile){};
        d->has_pid_file = d->is_cleaning_up = d->is_complete = d->is_incoming = false;
        /* The call of a save that was interrupted ends later. */
        libvirt_set(w, state, is_saving && d->stop != STOP_SAVED ? d->phase : PHASE_NONE);
        if (d->stop == STOP_SAVED)
                d->has_image_flag = true;
        d->stop = STOP_NONE;
}

static bool clean_up(Run *run) {
        World *w = &run->world;
        const Domain *d = &w->domain;
        bool gives_up_on_qemu = d->stop >= STOP_DESTROYED && !(w->faults & FAULT_DESTROY);

        if (!libvirt_works(w) || d->stop == STOP_NONE || (d->qemu == QEMU_STUCK && !gives_up_on_qemu))
                return false;
        begin_cleanup(w, true);
        return true;
}

static bool finish_cleanup(Run *run) {
        World *w = &run->world;

        if (w->daemon > DAEMON_BUSY || !w->domain.is_cleaning_up)
                return false;
        end_cleanup(w);
        return true;
}

static bool execute_our_destroy(Run *run) {
        World *w = &run->world;
        Domain *d = &w->domain;

        if (d->call != CALL_SENT || w->daemon != DAEMON_SERVING || d->is_cleaning_up)
                return false;
        if (!state_is_active(d->state)) {
                d->call = CALL_FAILED;
                return true;
        }
        libvirt_stop(w, d->stop >= STOP_SAVED ? d->stop : STOP_DESTROYED);
        d->call = d->qemu == QEMU_STUCK && w->faults & FAULT_DESTROY ? CALL_FAILED : CALL_EXECUTING;
        return true;
}

static bool is_second_save(const World *w) {
        return w->worker.progress.finding != FINDING_NONE && w->domain.image != IMAGE_ABSENT &&
               w->domain.is_complete;
}

static bool destroy(Run *run) {
        World *w = &run->world;

        if (!libvirt_works(w) || !state_is_active(w->domain.state) || w->domain.stop != STOP_NONE ||
                is_second_save(w))
                return false;
        libvirt_stop(w, STOP_DESTROYED);
        return true;
}

static bool crash(Run *run) {
        if (run->world.domain.qemu != QEMU_ALIVE || is_second_save(&run->world))
                return false;
        qemu_end(&run->world, false);
        return true;
}

static bool shut_down(Run *run) {
        World *w = &run->world;

        if (w->domain.qemu != QEMU_ALIVE || !is_running(&w->domain) || w->lives_there ||
                w->daemon == DAEMON_DOWN)
                return false;
        qemu_end(w, false);
        w->domain.stop = STOP_SHUTDOWN;
        w->domain.was_terminated = true;
        return true;
}

/* Starts */

static bool start(Run *run) {
        World *w = &run->world;
        Domain *d = &w->domain;

        if (!libvirt_takes_start(w) || w->lives_there || (d->image_is_noted && w->records.hook_is_active))
                return false;
        d->is_incoming = d->image == IMAGE_COMPLETE;
        d->was_running = !d->is_incoming || !d->image_is_paused;
        w->truth.here_is_later = w->truth.image_is_later;
        libvirt_set(w, STATE_PAUSED_STARTING, PHASE_START_PREPARING);
        hook_prepare(w);
        return true;
}

static bool launch(Run *run) {
        World *w = &run->world;

        if (!libvirt_works(w) || w->domain.phase != PHASE_START_PREPARING || w->domain.stop != STOP_NONE)
                return false;
        libvirt_launch(w, PHASE_START_LAUNCHED);
        return true;
}

static bool load_image(Run *run) {
        World *w = &run->world;
        const Domain *d = &w->domain;

        if (!libvirt_works(w) || d->phase != PHASE_START_LAUNCHED || d->qemu != QEMU_ALIVE ||
                !d->is_incoming || d->state != STATE_PAUSED_STARTING)
                return false;
        libvirt_set(w, STATE_PAUSED_MIGRATION, d->phase);
        return true;
}

static bool finish_start(Run *run) {
        World *w = &run->world;
        Domain *d = &w->domain;

        if (!libvirt_works(w) || d->phase != PHASE_START_LAUNCHED || d->qemu != QEMU_ALIVE)
                return false;
        d->is_complete = true;
        hook_started(w);
        d->state = STATE_PAUSED_MIGRATION; /* as which a guest that was saved while paused remains */
        libvirt_resume(w, STATE_RUNNING);
        d->image = IMAGE_ABSENT;
        d->has_image_flag = d->image_is_paused = d->image_is_noted = w->truth.image_is_later = false;
        return true;
}

static bool start_there(Run *run, Sharing sharing) {
        World *w = &run->world;

        if (w->lives_there || state_is_active(w->domain.state) ||
                (w->sharing != SHARING_OPEN && w->sharing != sharing))
                return false;
        w->sharing = (uint8_t) sharing;
        w->lives_there = true;
        w->truth.there_is_later = w->worker.question != QUESTION_NONE;
        return true;
}

static bool start_there_by_cluster(Run *run) {
        return start_there(run, SHARING_COROSYNC);
}

static bool start_there_much_later(Run *run) {
        if (run->world.worker.question != QUESTION_NONE || !start_there(run, SHARING_DISKS))
                return false;
        run->world.records.has_expired = true;
        return true;
}

/* Pauses, saves and snapshots */

static bool pause_by_user(Run *run) {
        World *w = &run->world;

        if (!libvirt_takes_job(w) || !is_running(&w->domain))
                return false;
        libvirt_pause(w, STATE_PAUSED_USER, PHASE_NONE);
        return true;
}

static bool suspend_to_ram(Run *run) {
        World *w = &run->world;

        if (!libvirt_takes_job(w) || !is_running(&w->domain))
                return false;
        libvirt_pause(w, STATE_SUSPENDED, PHASE_NONE);
        return true;
}

/* Since libvirt 9.2. */
static bool fail_to_resume(Run *run) {
        World *w = &run->world;

        if (!libvirt_takes_job(w) || w->domain.state != STATE_PAUSED_USER)
                return false;
        libvirt_set(w, STATE_PAUSED_API_ERROR, PHASE_NONE);
        return true;
}

static bool resume_by_user(Run *run) {
        World *w = &run->world;

        if (!libvirt_takes_job(w) ||
                (w->domain.state != STATE_PAUSED_USER && w->domain.state != STATE_PAUSED_MIGRATION))
                return false;
        w->domain.was_running = true;
        libvirt_resume(w, STATE_RUNNING);
        return true;
}

static bool save(Run *run) {
        World *w = &run->world;

        if (!libvirt_takes_job(w) || run->scenario->is_transient)
                return false;
        w->domain.image = IMAGE_PARTIAL;
        w->domain.image_is_paused = !is_running(&w->domain);
        w->truth.image_is_later = w->truth.here_is_later;
        libvirt_pause(w, STATE_PAUSED_SAVE, PHASE_SAVE_WRITING);
        return true;
}

static bool write_image(Run *run) {
        World *w = &run->world;
        Domain *d = &w->domain;

        if (!libvirt_works(w) || d->phase != PHASE_SAVE_WRITING || d->qemu != QEMU_ALIVE || d->is_aborted ||
                d->image == IMAGE_ABSENT)
                return false;
        d->image = IMAGE_COMPLETE;
        libvirt_set(w, d->state, PHASE_SAVE_WRITTEN);
        return true;
}

static bool finish_save(Run *run) {
        World *w = &run->world;
        Domain *d = &w->domain;

        if (!libvirt_works(w) || d->phase != PHASE_SAVE_WRITTEN || d->stop == STOP_SAVED)
                return false;
        if (state_is_active(d->state))
                libvirt_stop(w, STOP_SAVED);
        else {
                d->has_image_flag = true;
                libvirt_set(w, STATE_OFF_SAVED, PHASE_NONE);
        }
        return true;
}

static void cancel_save(World *w) {
        w->domain.image = IMAGE_ABSENT;
        w->domain.image_is_paused = w->domain.image_is_noted = w->truth.image_is_later = false;
        libvirt_resume(w, STATE_RUNNING);
}

static bool fail_save(Run *run) {
        if (!libvirt_works(&run->world) || run->world.domain.phase != PHASE_SAVE_WRITING)
                return false;
        cancel_save(&run->world);
        return true;
}

static bool snapshot(Run *run) {
        if (!libvirt_takes_job(&run->world))
                return false;
        libvirt_pause(&run->world, STATE_PAUSED_SAVE, PHASE_SNAPSHOT);
        return true;
}

static bool finish_snapshot(Run *run) {
        if (!libvirt_works(&run->world) || run->world.domain.phase != PHASE_SNAPSHOT)
                return false;
        libvirt_resume(&run->world, STATE_RUNNING);
        return true;
}

/* What a new libvirtd does with the job of its predecessor. A source resumes even if the destination has all memory. */
static void recover_job(World *w) {
        Domain *d = &w->domain;

        if (d->phase == PHASE_OUT_POST_COPY)
                libvirt_set(w, STATE_PAUSED_POST_COPY_FAILED, d->phase);
        else if (d->phase == PHASE_IN_POST_COPY)
                libvirt_set(w, STATE_RUNNING_POST_COPY_FAILED, d->phase);
        else if (phase_is_out(d->phase))
                libvirt_resume(w, STATE_RUNNING_CANCELLED);
        else if (phase_is_start(d->phase) || phase_is_in(d->phase))
                libvirt_stop(w, STOP_FAILED);
        else if (d->phase == PHASE_SAVE_WRITING)
                cancel_save(w);
        else
                libvirt_resume(w, STATE_RUNNING);
}

void libvirt_recover(World *w) {
        Domain *d = &w->domain;

        hook_daemon_start(w);
        d->last_job_was_out = false;
        if (d->qemu == QEMU_ALIVE)
                recover_job(w);
        else {
                if (d->has_pid_file) {
                        d->stop = STOP_CRASHED;
                        begin_cleanup(w, false);
                }
                end_cleanup(w);
                libvirt_set(w, STATE_OFF, PHASE_NONE);
                if (d->image == IMAGE_PARTIAL)
                        cancel_save(w);
        }
        d->has_image_flag = d->image != IMAGE_ABSENT;
}

const Move libvirt_moves[] = {
        { MOVE_CAUSED, execute_our_destroy, "libvirt receives our destroy" },
        { MOVE_CAUSED, clean_up, "libvirt logs the stop, and calls the hook" },
        { MOVE_CAUSED, finish_cleanup, "libvirt removes the status, and reports the stop" },
        { MOVE_POSSIBLE, notice_shutdown, "libvirt notices that QEMU is shutting down" },
        { MOVE_POSSIBLE, load_image, "QEMU has loaded the image" },
        { MOVE_DUE, launch, "libvirt launches QEMU" },
        { MOVE_DUE, finish_start, "the start completes" },
        { MOVE_DUE, write_image, "the image is complete" },
        { MOVE_DUE, finish_save, "the save completes" },
        { MOVE_DUE, fail_save, "the save fails" },
        { MOVE_DUE, finish_snapshot, "the snapshot ends" },
        { MOVE_OPERATION, destroy, "virsh destroy" },
        { MOVE_OPERATION, crash, "QEMU crashes" },
        { MOVE_OPERATION, shut_down, "the guest shuts down" },
        { MOVE_OPERATION, start, "virsh start" },
        { MOVE_OPERATION, start_there_by_cluster, "the host cluster starts the guest on the second host" },
        { MOVE_OPERATION, start_there_much_later,
                "after EndedHereSec=, the guest is started on the second host" },
        { MOVE_OPERATION, pause_by_user, "virsh suspend" },
        { MOVE_OPERATION, suspend_to_ram, "the guest suspends to RAM" },
        { MOVE_OPERATION, resume_by_user, "virsh resume" },
        { MOVE_OPERATION, fail_to_resume, "QEMU refuses to resume" },
        { MOVE_OPERATION, save, "virsh managedsave" },
        { MOVE_OPERATION, snapshot, "virsh snapshot-create" },
        {},
};
