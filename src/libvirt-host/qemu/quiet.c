/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/quiet.h"

/* The log does not show the end of a migration. A status that libvirt has written since its beginning does, by having no such job. */
static Activity log_activity(const DomainFiles *files) {
        const LogInstance *log = &files->log;

        if (!log->is_read)
                return ACTIVITY_UNKNOWN;
        if (log->stop == LOG_STOP_MIGRATED ||
                (log->migration_usec > 0 && log->migration_usec >= files->status_usec))
                return ACTIVITY_MIGRATION;
        /* A domain that was paused before looks the same if the client has died after all memory was sent. */
        if (log->migration_usec > 0 && !streq(files->status.state, "running") &&
                !streq(files->status.job, "snapshot"))
                return ACTIVITY_MIGRATION;
        /* The part that was rotated away may have a migration, which only a stale status would lack. */
        if (log->start_usec == 0 && !files->has_space)
                return ACTIVITY_UNKNOWN;
        return log->stop == LOG_STOP_SAVED ? ACTIVITY_SAVE : ACTIVITY_QUIET;
}

Activity files_activity(const DomainFiles *files) {
        if (files->has_status != PRESENCE_YES)
                return ACTIVITY_UNKNOWN;
        if (files->is_split)
                return ACTIVITY_MIGRATION;
        Activity activity = status_activity(&files->status);
        return activity == ACTIVITY_QUIET ? log_activity(files) : activity;
}

/* libvirt removes the status when it cleans up. */
static bool status_stayed_quiet(const DomainFiles *before, const DomainFiles *after) {
        if (after->has_status != PRESENCE_YES)
                return after->has_status == PRESENCE_NO;
        return streq(after->status.pid, before->status.pid) &&
               status_activity(&after->status) == ACTIVITY_QUIET;
}

/* The hook may have removed the marker of the instance's arrival. */
static bool has_no_new_marker(const DomainFiles *before, const DomainFiles *after) {
        if (after->is_split || after->has_marker == PRESENCE_UNKNOWN)
                return false;
        return after->has_marker == PRESENCE_NO || streq(after->marker_stamp, before->marker_stamp);
}

static bool log_stayed_quiet(const LogInstance *before, const LogInstance *after) {
        return after->is_read && after->start_usec == before->start_usec &&
               after->migration_usec == before->migration_usec && after->stop != LOG_STOP_MIGRATED &&
               after->stop != LOG_STOP_SAVED;
}

bool files_stayed_quiet(const DomainFiles *before, const DomainFiles *after) {
        return files_activity(before) == ACTIVITY_QUIET && status_stayed_quiet(before, after) &&
               has_no_new_marker(before, after) && log_stayed_quiet(&before->log, &after->log);
}

StatusJob files_job(const DomainFiles *files) {
        const DomainStatus *status = &files->status;

        if (files->has_status != PRESENCE_YES)
                return STATUS_JOB_UNKNOWN;
        if (streq(status->job, STATUS_JOB_MIGRATION_IN))
                return STATUS_JOB_IN;
        if (streq(status->job, STATUS_JOB_MIGRATION_OUT))
                return status_restart_state(status) == RESTART_UNSETTLED ? STATUS_JOB_SENT : STATUS_JOB_OUT;
        Activity activity = log_activity(files);
        if (activity != ACTIVITY_QUIET && activity != ACTIVITY_SAVE)
                return STATUS_JOB_UNCONFIRMED;
        return streq(status->job, "snapshot") ? STATUS_JOB_SNAPSHOT : STATUS_JOB_OTHER;
}
