/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Faults, and their ends. moves.c notes each in World.faults, which is all that a lasting one needs. */

#include "world.h"

static bool silence(Run *run, Daemon daemon) {
        World *w = &run->world;

        if (w->daemon != DAEMON_SERVING)
                return false;
        w->daemon = (uint8_t) daemon;
        worker_disconnect(w);
        return true;
}

static bool become_busy(Run *run) {
        return silence(run, DAEMON_BUSY);
}

static bool freeze(Run *run) {
        return silence(run, DAEMON_FROZEN);
}

/* After a restart, only the hook's marker would show that. */
static bool has_sent_paused_guest(const Domain *d) {
        return d->phase == PHASE_OUT_SENT && !d->was_running;
}

static bool stop_daemon(Run *run) {
        Domain *d = &run->world.domain;

        if (has_sent_paused_guest(d) &&
                run->world.faults & (FAULT_STATUS_STALE | FAULT_STATUS_UNREADABLE | FAULT_HOOK))
                return false;
        if (!silence(run, DAEMON_DOWN))
                return false;
        d->was_terminated = false;
        if (d->call == CALL_SENT || d->call == CALL_EXECUTING)
                d->call = CALL_FAILED;
        return true;
}

static bool serve_again(Run *run) {
        World *w = &run->world;

        if (w->daemon == DAEMON_SERVING)
                return false;
        if (w->daemon == DAEMON_DOWN)
                libvirt_recover(w);
        w->daemon = DAEMON_SERVING;
        return true;
}

/* Of the status, the log and the hook, at most one misses something. */
static bool may_lose_record(const World *w) {
        return !(w->faults & (FAULT_STATUS_STALE | FAULT_STATUS_UNREADABLE | FAULT_LOG_STALE |
                                     FAULT_LOG_ROTATED | FAULT_LOG_UNREADABLE | FAULT_HOOK));
}

static bool lose_record(Run *run) {
        return may_lose_record(&run->world);
}

static bool rotate_log(Run *run) {
        if (!may_lose_record(&run->world))
                return false;
        run->world.files.log = (LogFile){};
        return true;
}

/* A stop marker counts only while the hook stays in place. */
static bool switch_hook(World *w, bool is_active) {
        if (w->worker.question != QUESTION_NONE || w->records.hook_is_active == is_active)
                return false;
        w->records.hook_is_active = is_active;
        w->records.has_stopped = false;
        return true;
}

static bool deactivate_hook(Run *run) {
        if (run->world.daemon == DAEMON_DOWN && has_sent_paused_guest(&run->world.domain))
                return false;
        return may_lose_record(&run->world) && switch_hook(&run->world, false);
}

static bool activate_hook(Run *run) {
        return switch_hook(&run->world, true);
}

static bool kill_worker(Run *run) {
        if (!run->world.worker.has_intent)
                return false;
        worker_replace(&run->world);
        return true;
}

/* Such a fault shows only when something meets it, so a later beginning would add nothing. */
static bool from_the_beginning(Run *run) {
        return run->world.n_operations == 0 && run->world.n_requests == 0;
}

static bool lose_record_from_the_beginning(Run *run) {
        return from_the_beginning(run) && lose_record(run);
}

static bool release_processes(Run *run) {
        Domain *d = &run->world.domain;

        if (d->qemu == QEMU_ALIVE || !has_processes(&run->world))
                return false;
        if (d->qemu == QEMU_STUCK)
                d->qemu = QEMU_ABSENT;
        else
                d->has_helper = false;
        return true;
}

/* A domain that begins as destroyed has left its write already. */
static bool delay_storage(Run *run) {
        if (!from_the_beginning(run) || run->scenario->has_no_devices)
                return false;
        run->world.domain.has_write = run->world.domain.state == STATE_OFF;
        return true;
}

static bool end_write(Run *run) {
        run->world.truth.write_is_later = false;
        return TAKE(run->world.domain.has_write, false);
}

const Move fault_moves[] = {
        { MOVE_FAULT, become_busy, "libvirtd has no thread for us", FAULT_BUSY },
        { MOVE_FAULT, freeze, "libvirtd hangs", FAULT_FROZEN },
        { MOVE_FAULT, stop_daemon, "libvirtd stops", FAULT_RESTART },
        { MOVE_FAULT, lose_record, "libvirt can no longer write the status", FAULT_STATUS_STALE },
        { MOVE_FAULT, lose_record, "libvirt can no longer write the log", FAULT_LOG_STALE },
        { MOVE_FAULT, rotate_log, "the log is rotated", FAULT_LOG_ROTATED },
        { MOVE_FAULT, lose_record_from_the_beginning, "the status is unreadable", FAULT_STATUS_UNREADABLE },
        { MOVE_FAULT, lose_record_from_the_beginning, "the log is unreadable", FAULT_LOG_UNREADABLE },
        { MOVE_FAULT, deactivate_hook, "libvirt no longer calls the hook", FAULT_HOOK },
        { MOVE_FAULT, kill_worker, "the worker dies, and another one resumes the kill", FAULT_WORKER },
        { MOVE_FAULT, from_the_beginning, "the helper process will outlast QEMU", FAULT_STUCK_HELPER },
        { MOVE_FAULT, from_the_beginning, "QEMU will be stuck in its exit", FAULT_STUCK_QEMU },
        { MOVE_FAULT, from_the_beginning, "QEMU will be stuck in its exit, so that a destroy fails",
                FAULT_DESTROY },
        { MOVE_FAULT, from_the_beginning, "QEMU's monitor is too slow for us", FAULT_MONITOR },
        { MOVE_FAULT, delay_storage, "the storage is slow, so that a write outlives QEMU", FAULT_WRITE },
        { MOVE_DUE, serve_again, "libvirtd answers again" },
        { MOVE_DUE, release_processes, "a stuck process exits" },
        { MOVE_DUE, end_write, "the write ends" },
        { MOVE_POSSIBLE, activate_hook, "libvirt calls the hook again" },
        {},
};
