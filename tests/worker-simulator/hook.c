/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Imitates src/hook/lifecycle.c. */

#include "world.h"

static void mark_as_away(World *w) {
        w->files.away = ++w->records.n_stamps;
        w->records.is_refuted = false;
}

static void mark_as_here(World *w) {
        w->files.away = 0;
        w->records.is_refuted = w->records.has_departed = false;
}

static void account(World *w, const LogInstance *log) {
        if (log->is_read)
                w->records.accounted = (uint8_t) (log_mark(log) / USEC_PER_SEC);
}

static bool has_open_migration(const World *w, const LogInstance *log) {
        return log_end(log, time_to_usec(w->records.aborted)) >= LOG_END_MIGRATION;
}

void hook_prepare(World *w) {
        w->records.hook_has_seen = w->records.has_expired = false;
        if (w->records.hook_is_active)
                w->records.has_stopped = false;
}

void hook_started(World *w) {
        DomainFiles files;

        files_read(w, &w->files, &files);
        if (!w->records.hook_is_active || files.has_status != PRESENCE_YES)
                return;
        w->records.hook_has_seen = true;
        account(w, &files.log);
        w->files.is_split = false;
        if (status_start_kind(&files.status) == START_BOOT)
                mark_as_here(w);
        else
                mark_as_away(w);
}

void hook_stopped(World *w, bool has_job) {
        bool has_seen = TAKE(w->records.hook_has_seen, false);
        DomainFiles files;

        if (!w->records.hook_is_active)
                return;
        files_read(w, &w->files, &files);
        files.status.has_job = files.status.has_job || (has_job && files.has_space);
        StopKind stop =
                files.has_status == PRESENCE_YES ? status_stop_kind(&files.status) : STOP_BEFORE_START;
        if (stop == STOP_MIGRATED || stop == STOP_BEFORE_ARRIVAL || files.is_split ||
                has_open_migration(w, &files.log))
                mark_as_away(w);
        else if (stop != STOP_BEFORE_START)
                mark_as_here(w);
        if (stop == STOP_MIGRATED)
                w->records.has_departed = true;
        if (stop == STOP_HERE || stop == STOP_MIGRATED)
                w->records.has_stopped = true;
        w->files.is_split = false;
        if (has_seen)
                account(w, &files.log);
}

void hook_daemon_start(World *w) {
        DomainFiles files;

        files_read(w, &w->files, &files);
        if (!w->records.hook_is_active || files.has_status != PRESENCE_YES)
                return;
        RestartState state = status_restart_state(&files.status);
        if (state == RESTART_SETTLED || (state == RESTART_FROZEN && !has_open_migration(w, &files.log)))
                return;
        w->files.is_split = true;
        mark_as_away(w);
}
