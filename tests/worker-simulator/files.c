/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* libvirt's status file and log, in the words that libvirt uses. */

#include "world.h"

static const struct {
        char state[16], reason[32];
        Condition condition;
} states[_STATE_MAX] = {
        [STATE_OFF] = { "shutoff", "unknown", CONDITION_SHUT_OFF },
        [STATE_OFF_MIGRATED] = { "shutoff", "migrated", CONDITION_SHUT_OFF_MIGRATED },
        [STATE_OFF_SAVED] = { "shutoff", "saved", CONDITION_SHUT_OFF_SAVED },
        [STATE_RUNNING] = { "running", "booted", CONDITION_RUNNING },
        [STATE_RUNNING_CANCELLED] = { "running", "migration canceled", CONDITION_RUNNING_CANCELLED },
        [STATE_RUNNING_POST_COPY] = { "running", "post-copy", CONDITION_RUNNING_POST_COPY },
        [STATE_RUNNING_POST_COPY_FAILED] = { "running", "post-copy failed",
                CONDITION_RUNNING_POST_COPY_FAILED },
        [STATE_PAUSED_USER] = { "paused", "user", CONDITION_PAUSED },
        [STATE_PAUSED_STARTING] = { "paused", "starting up", CONDITION_PAUSED_STARTING },
        [STATE_PAUSED_SAVE] = { "paused", "save", CONDITION_PAUSED_SAVE },
        [STATE_PAUSED_MIGRATION] = { "paused", "migration", CONDITION_PAUSED_MIGRATION },
        [STATE_PAUSED_POST_COPY] = { "paused", "post-copy", CONDITION_PAUSED_POST_COPY },
        [STATE_PAUSED_POST_COPY_FAILED] = { "paused", "post-copy failed",
                CONDITION_PAUSED_POST_COPY_FAILED },
        [STATE_PAUSED_API_ERROR] = { "paused", "api error", CONDITION_PAUSED_OTHER },
        [STATE_SUSPENDED] = { "pmsuspended", "unknown", CONDITION_HALTED },
        [STATE_SHUTDOWN] = { "shutdown", "unknown", CONDITION_HALTED },
};

static const struct {
        char job[32], phase[32];
} phases[_PHASE_MAX] = {
        [PHASE_START_PREPARING] = { "start" },
        [PHASE_START_LAUNCHED] = { "start" },
        [PHASE_IN_PREPARING] = { "migration in", "prepare" },
        [PHASE_IN_LAUNCHED] = { "migration in", "prepare" },
        [PHASE_IN_RECEIVING] = { "migration in", "prepare" },
        [PHASE_IN_POST_COPY] = { "migration in", "finish3" },
        [PHASE_OUT_BEGUN] = { "migration out", "begin3" },
        [PHASE_OUT_COPYING] = { "migration out", "perform3" },
        [PHASE_OUT_SWITCHOVER] = { "migration out", "perform3" },
        [PHASE_OUT_SENT] = { "migration out", "perform3_done" },
        [PHASE_OUT_POST_COPY] = { "migration out", "perform3_done" },
        [PHASE_OUT_CONFIRMED] = { "migration out", "confirm3" },
        [PHASE_SAVE_WRITING] = { "save" },
        [PHASE_SAVE_WRITTEN] = { "save" },
        [PHASE_SNAPSHOT] = { "snapshot" },
};

Condition state_to_condition(State state) {
        return states[state].condition;
}

void status_write(World *w) {
        const Domain *d = &w->domain;

        if (!(w->faults & FAULT_STATUS_STALE))
                w->files.status = (StatusFile){ true, d->is_complete && !d->has_no_devices, d->state,
                        d->phase, d->pid, w->time };
}

bool log_is_writable(const World *w) {
        return !(w->faults & FAULT_LOG_STALE);
}

uint64_t time_to_usec(uint8_t time) {
        return time * USEC_PER_SEC;
}

static LogInstance parse_log(const LogFile *log) {
        static const char *const reasons[] = { [STOP_CRASHED] = "crashed",
                [STOP_SHUTDOWN] = "shutdown",
                [STOP_DESTROYED] = "destroyed",
                [STOP_FAILED] = "failed",
                [STOP_SAVED] = "saved",
                [STOP_DEPARTED] = "migrated" };
        char text[512];
        FILE *f = fmemopen(text, sizeof(text), "w");

        if (!f)
                abort();
        if (log->start > 0)
                (void) fprintf(f, "1970-01-01 00:00:%02u.000+0000: starting up libvirt version: 9.0.0\n%s",
                        log->start, log->is_incoming ? "-incoming defer \\\n" : "");
        if (log->migration > 0)
                (void) fprintf(f, "1970-01-01 00:00:%02u.000+0000: initiating migration\n", log->migration);
        if (log->has_signal)
                (void) fputs(
                        "1970-01-01T00:01:00.000000Z qemu-system-x86_64: terminating on signal 15 from pid 1\n",
                        f);
        if (log->stop != STOP_NONE)
                (void) fprintf(
                        f, "1970-01-01 00:01:00.000+0000: shutting down, reason=%s\n", reasons[log->stop]);
        size_t size = (size_t) ftell(f);
        (void) fclose(f);
        return log_last_guest(text, size);
}

/* The parser is slow beside the rest of a move, so its results are kept. */
LogInstance log_read(const World *w, const LogFile *log) {
        enum { TIME_MAX = 16 };
        static LogInstance parsed[TIME_MAX][TIME_MAX][STOP_DEPARTED + 1][2][2];

        if (w->faults & FAULT_LOG_UNREADABLE)
                return (LogInstance){};
        if (w->time >= TIME_MAX)
                abort();
        LogInstance *instance =
                &parsed[log->start][log->migration][log->stop][log->is_incoming][log->has_signal];
        if (!instance->is_read)
                *instance = parse_log(log);
        return *instance;
}

void files_read(const World *w, const Files *files, DomainFiles *ret) {
        const StatusFile *status = &files->status;

        *ret = (DomainFiles){ .has_status = status->exists ? PRESENCE_YES : PRESENCE_NO,
                .has_space = !(w->faults & FAULT_STATUS_STALE),
                .log = log_read(w, &files->log),
                .is_split = files->is_split,
                .has_marker = files->away > 0 ? PRESENCE_YES : PRESENCE_NO,
                .marker_stamp = { (char) files->away } };
        if (!status->exists)
                return;
        if (w->faults & FAULT_STATUS_UNREADABLE) {
                ret->has_status = PRESENCE_UNKNOWN;
                return;
        }
        ret->status_usec = time_to_usec(status->time) + 1;
        ret->status = (DomainStatus){ .pid = { (char) status->pid },
                .has_job = status->phase != PHASE_NONE,
                .complete = status->is_complete };
        memcpy(ret->status.state, states[status->state].state, sizeof(states->state));
        memcpy(ret->status.reason, states[status->state].reason, sizeof(states->reason));
        memcpy(ret->status.job, phases[status->phase].job, sizeof(phases->job));
        memcpy(ret->status.phase, phases[status->phase].phase, sizeof(phases->phase));
}
