/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What each source of rules/facts.h would report. */

#include "world.h"

static Presence presence(bool is_present) {
        return is_present ? PRESENCE_YES : PRESENCE_NO;
}

static LibvirtFacts look_up(Run *run) {
        World *w = &run->world;
        Worker *worker = &w->worker;

        if (w->daemon != DAEMON_SERVING)
                return (LibvirtFacts){};
        if (!worker->is_connected && worker->question == QUESTION_OFF) {
                if (worker->was_connected || worker->has_intent)
                        worker->facts.events.are_missing = worker->emitted.are_missing = true;
                worker->was_connected = true;
        }
        worker->is_connected = true;
        if (run->scenario->is_transient && !state_is_active(w->domain.state))
                return (LibvirtFacts){ LOOKUP_NOT_FOUND };
        return (LibvirtFacts){ LOOKUP_FOUND, (uint8_t) state_to_condition(w->domain.state) };
}

/* The query waits for a start, a snapshot or a destroy, and needs the monitor for the statistics of any other job. Any can be late. */
static MigrationJob query_job(const World *w) {
        const Domain *d = &w->domain;

        if (!state_is_active(d->state))
                return MIGRATION_JOB_ENDED;
        if (phase_is_in(d->phase))
                return MIGRATION_JOB_IN;
        if (phase_is_start(d->phase) || d->phase == PHASE_SNAPSHOT || d->stop >= STOP_DESTROYED)
                return MIGRATION_JOB_UNKNOWN;
        if (w->faults & FAULT_MONITOR || (d->phase != PHASE_NONE && d->qemu != QEMU_ALIVE))
                return MIGRATION_JOB_UNKNOWN;
        return phase_is_out(d->phase) ? MIGRATION_JOB_OUT : MIGRATION_JOB_NONE;
}

static void ask_libvirt(const Run *run, Source source, Facts *facts) {
        const World *w = &run->world;

        if (source == SOURCE_JOB)
                facts->job = (uint8_t) query_job(w);
        else if (source == SOURCE_MONITOR)
                facts->monitor_answers = (uint8_t) presence(query_job(w) != MIGRATION_JOB_UNKNOWN);
        else if (source == SOURCE_LAST_JOB)
                facts->last_job_was_out = (uint8_t) presence(w->domain.last_job_was_out);
        else if (source == SOURCE_IMAGE)
                facts->image = (uint8_t) presence(w->domain.has_image_flag);
        else
                facts->is_persistent = (uint8_t) presence(!run->scenario->is_transient);
}

static StatusFacts read_status(const World *w) {
        const StatusFile *status = &w->files.status;
        DomainFiles files;

        files_read(w, &w->files, &files);
        bool is_read = files.has_status == PRESENCE_YES;
        return (StatusFacts){ .exists = (uint8_t) files.has_status,
                .activity = (uint8_t) files_activity(&files),
                .job = (uint8_t) files_job(&files),
                .is_running = is_read && condition_is_running(state_to_condition(status->state)),
                .is_incoming = is_read && phase_is_in(status->phase),
                .is_being_destroyed = w->domain.call == CALL_SENT || w->domain.call == CALL_EXECUTING,
                .can_signal = true,
                .pid = is_read ? status->pid : 0 };
}

static LogFacts read_log(const World *w) {
        const LogInstance log = log_read(w, &w->files.log);
        uint64_t mark = log_mark(&log);

        return (LogFacts){ .end = (uint8_t) log_end(&log, time_to_usec(w->records.aborted)),
                .is_accounted = mark > 0 && mark == time_to_usec(w->records.accounted),
                .mark = mark };
}

static PidFileFacts read_pid_file(const World *w) {
        const Domain *d = &w->domain;

        if (!d->has_pid_file || d->qemu == QEMU_STUCK)
                return (PidFileFacts){};
        if (d->qemu == QEMU_ABSENT)
                return (PidFileFacts){ .emulator = EMULATOR_EXITED };
        return (PidFileFacts){ .emulator = d->is_incoming ? EMULATOR_INCOMING : EMULATOR_BOOTED,
                .is_later = w->truth.process_is_later,
                .pid = d->pid };
}

static Processes find_processes(const World *w) {
        if (w->domain.qemu == QEMU_ALIVE || w->domain.has_helper)
                return PROCESSES_RUNNING;
        return w->domain.qemu == QEMU_STUCK ? PROCESSES_EXITING : PROCESSES_NONE;
}

static bool has_live_successor(const World *w) {
        return w->worker.target > 0 && w->worker.target != w->domain.pid && w->domain.qemu == QEMU_ALIVE;
}

static TargetFacts poll_target(const World *w) {
        uint8_t pid = w->worker.target;

        if (pid == 0)
                return (TargetFacts){};
        if (w->domain.pid == pid && w->domain.qemu != QEMU_ABSENT)
                return (TargetFacts){ TARGET_ALIVE, pid };
        return (TargetFacts){ w->worker.target_is_gone ? TARGET_GONE : TARGET_EXITED, pid };
}

static MarkerFacts read_markers(const World *w) {
        const Records *records = &w->records;
        MigrationState state = records->has_stopped ? MIGRATION_STOPPED_HERE : MIGRATION_UNKNOWN;

        if (w->files.is_split)
                state = MIGRATION_SPLIT_BRAIN;
        else if (w->files.away > 0 && !records->is_refuted)
                state = MIGRATION_OTHER_HOST;
        return (MarkerFacts){ .state = (uint8_t) state,
                .hook_is_active = records->hook_is_active,
                .has_stopped_recently = records->has_stopped && !records->has_expired,
                .has_stayed_here = records->hook_is_active && records->n_stamps == 0,
                .is_accounted = !records->has_departed };
}

/* The hook's file exists from "prepare" to "started" or "stopped". */
static bool shows_start(const World *w) {
        const Domain *d = &w->domain;

        return w->records.hook_is_active && !d->is_cleaning_up && d->phase >= PHASE_START_PREPARING &&
               d->phase <= PHASE_IN_LAUNCHED;
}

static IntentFacts read_intent(const World *w) {
        if (w->records.killed_pid == 0 || w->records.has_expired)
                return (IntentFacts){};
        return (IntentFacts){ w->sharing == SHARING_LOCAL ? LAST_OPERATION_LOCAL_KILL : LAST_OPERATION_NONE,
                w->records.killed_pid };
}

bool source_needs_sharing(const World *w, Source source) {
        return w->sharing == SHARING_OPEN && (source == SOURCE_STORAGE || source == SOURCE_COROSYNC ||
                                                     (source == SOURCE_INTENT && w->records.killed_pid > 0));
}

bool source_observe(Run *run, Source source) {
        World *w = &run->world;
        Facts *facts = &w->worker.facts;

        if (source < SOURCE_DAEMON && w->daemon == DAEMON_SERVING && w->domain.is_cleaning_up)
                return false;
        facts->observed |= 1U << source;
        switch (source) {
        case SOURCE_LIBVIRT:
                facts->libvirt = look_up(run);
                break;
        case SOURCE_DAEMON:
                facts->daemon_answers = (uint8_t) presence(w->daemon <= DAEMON_BUSY);
                break;
        case SOURCE_DEFINITION:
                facts->definition = run->scenario->is_transient && read_status(w).exists != PRESENCE_YES
                                            ? LOOKUP_NOT_FOUND
                                            : LOOKUP_FOUND;
                break;
        case SOURCE_STATUS:
                facts->status = read_status(w);
                break;
        case SOURCE_IMAGE_FILE:
                facts->image_file = (uint8_t) presence(w->domain.image != IMAGE_ABSENT);
                break;
        case SOURCE_LOG:
                facts->log = read_log(w);
                break;
        case SOURCE_PID_FILE:
                facts->pid_file = read_pid_file(w);
                break;
        case SOURCE_PROCESSES:
                facts->processes = (uint8_t) find_processes(w);
                break;
        case SOURCE_TARGET:
                facts->target = poll_target(w);
                break;
        case SOURCE_EXIT:
                facts->exit = (uint8_t) (has_live_successor(w) ? PROCESSES_NONE : find_processes(w));
                break;
        case SOURCE_COROSYNC:
                facts->corosync = (uint8_t) presence(w->sharing == SHARING_COROSYNC);
                break;
        case SOURCE_MARKERS:
                facts->markers = read_markers(w);
                break;
        case SOURCE_STARTS:
                facts->start = (uint8_t) presence(shows_start(w));
                break;
        case SOURCE_INTENT:
                facts->intent = read_intent(w);
                break;
        case SOURCE_STORAGE:
                facts->has_local_storage = w->sharing == SHARING_LOCAL;
                break;
        case SOURCE_WRITES:
                facts->writes = w->domain.has_write ? WRITES_PENDING : WRITES_ENDED;
                break;
        default:
                if (w->worker.is_connected)
                        ask_libvirt(run, source, facts);
        }
        return true;
}
