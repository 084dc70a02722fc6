/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/names.h"
#include "gate/held-start.h"
#include "gate/saved-image.h"
#include "gate/start-lock.h"
#include "hook.h"
#include "qemu/domain-files.h"
#include "qemu/domain-lock.h"
#include "qemu/hook-state.h"
#include "qemu/migration-state.h"
#include "qemu/stop-rule.h"
#include "state/files.h"

#include <fcntl.h>
#include <stdio.h>

/* The file has one of these texts, or a DomainStatus.job_id. */
#define UNKNOWN_JOB "" /* needs no space in /run */
#define ABANDONED   "abandoned"

static int job_instance_write(const char *uuid, const char *text) {
        return state_write(DIR_HOOK_RUN, hook_job_file(uuid).name, text, 0);
}

/* True if in doubt, which keeps the migration markers. */
static bool belongs_to_job(const char *uuid, const DomainStatus *status) {
        _cleanup_free_ char *text = NULL;
        int r = state_read(DIR_HOOK_RUN, hook_job_file(uuid).name, &text);

        if (r < 0)
                return r != -ENOENT && status_has_local_job(status);
        return streq(text, ABANDONED) ||
               (status_has_local_job(status) && (streq(text, UNKNOWN_JOB) || streq(text, status->job_id)));
}

int job_instance_prepare(const char *uuid) {
        return job_instance_write(uuid, UNKNOWN_JOB);
}

int job_instance_bind(const char *uuid, const DomainStatus *status) {
        return job_instance_write(uuid, status->job_id);
}

int job_instance_abandon(const char *uuid, const DomainStatus *status) {
        return belongs_to_job(uuid, status) ? job_instance_write(uuid, ABANDONED) : 0;
}

void job_instance_forget(const char *uuid) {
        (void) state_remove(DIR_HOOK_RUN, hook_job_file(uuid).name);
}

/* UINT64_MAX if there is no such instance. */
static uint64_t job_instance_time(const char *uuid) {
        return state_time(DIR_HOOK_RUN, hook_job_file(uuid).name) ?: UINT64_MAX;
}

StopKind job_instance_stop_kind(const char *uuid, const DomainStatus *status) {
        StopKind stop = status_stop_kind(status);
        bool seems_to_have_run = stop == STOP_HERE || stop == STOP_UNSEEN;

        return seems_to_have_run && belongs_to_job(uuid, status) ? STOP_BEFORE_START : stop;
}

static int read_status(const char *name, DomainStatus *ret) {
        int r = domain_status_read(name, ret);

        return r < 0 ? log_error_errno(r, "Domain %s: cannot read its status: %m", name) : 0;
}

/* Unread without a log: libvirt can be configured not to write one. */
static LogInstance read_log(const char *name) {
        _cleanup_free_ char *tail = NULL;
        ssize_t n = domain_log_read(name, &tail);

        return n < 0 ? (LogInstance){} : log_last_instance(tail, (size_t) n);
}

static bool has_open_migration(const char *name) {
        const LogInstance log = read_log(name);

        return stop_leaves_migration_open(&log, log_mark_read(DIR_ABORTED, name));
}

/* Tells the workers that the markers cover the log's last instance, unless that began before since_usec (CLOCK_REALTIME). Without the
 * record, they believe a log that may end with a migration. */
static void record_watched(const char *name, const char *uuid, uint64_t since_usec) {
        const LogInstance log = read_log(name);
        /* If a restore fails, its log looks like that of a failed arrival. */
        bool is_restoring = log.follows_save && log.stop == LOG_STOP_NONE;

        if ((log_end(&log, 0) <= LOG_END_HERE && !is_restoring) || log.start_usec < since_usec)
                return;
        int r = log_mark_record(DIR_WATCHED, uuid, log_mark(&log));
        if (r < 0)
                log_warning_errno(r, "Domain %s: cannot write to " WATCHED_DIR ", ignoring: %m", name);
}

int log_marker_error(const char *name, int r) {
        return r < 0 ? log_error_errno(r, "Domain %s: cannot record its migration state: %m", name) : 0;
}

/* Nothing removes the lock of a host that has been disconnected since. */
static bool is_locked(const char *uuid) {
        LockStage stage = start_lock_stage(uuid);

        if (stage == LOCK_GONE || (stage == LOCK_ENDED && !gate_is_enforced()) ||
                !lock_refuses_start(stage, start_lease_read(DIR_LEASES, uuid).is_held))
                return false;
        if (stage == LOCK_ENDED)
                (void) fprintf(stderr,
                        "fence-virt: the start lock stays while libvirt runs a script here, or " EXECUTOR_UNIT
                        " is stopped. "
                        "If the domain runs on no host, run \"rm %s/%s" START_LOCK_SUFFIX "\".\n",
                        state_dir_path(DIR_INTENTS), uuid);
        return true;
}

/* A worker that takes the start lock later sees this start: libvirt already reports the domain as active, and the job's file comes first. */
int lifecycle_prepare(const char *uuid) {
        int k = job_instance_prepare(uuid);

        if (is_locked(uuid)) {
                job_instance_forget(uuid);
                return -EALREADY;
        }
        int r = migration_marker_remove(uuid, MARKER_STOPPED);
        return r < 0 ? r : k;
}

int lifecycle_migrate(const char *name, const char *uuid) {
        start_lock_remove(uuid, UINT64_MAX);
        return 0;
}

static bool may_be_our_instance(const char *uuid) {
        const StartLease lease = start_lease_read(DIR_LEASES, uuid);

        if (!lease.exists)
                return false;
        const StartProgress last = held_last_progress(uuid);
        return start_may_own_instance(lease.is_held, &last);
}

int lifecycle_started(const char *name, const char *uuid) {
        DomainStatus status;
        int r = read_status(name, &status);

        if (r < 0)
                return r;
        StartKind start = status_start_kind(&status);

        if (start != START_ARRIVAL)
                record_watched(name, uuid, 0);
        /* Existing markers remain valid, until lifecycle_stopped() knows better. */
        if (start == START_UNDECIDED)
                return log_marker_error(name, job_instance_bind(uuid, &status));
        job_instance_forget(uuid);
        const QemuDomain qemu = qemu_domain(name, uuid);
        held_note_instance(uuid, name, may_be_our_instance(uuid), !qemu_pid_file_is_left_over(&qemu));
        if (start == START_BOOT)
                return log_marker_error(
                        name, migration_marker_remove(
                                      uuid, MARKER_OTHER_HOST | MARKER_SPLIT_BRAIN | MARKER_DEPARTED));
        /* libvirt calls no hook when the migration completes; lifecycle_stopped() learns the outcome. */
        r = migration_marker_write(
                uuid, MARKER_OTHER_HOST, "It came from another host; whether it arrived is not known.");
        if (r < 0)
                return log_marker_error(name, r);
        return log_marker_error(name, migration_marker_remove(uuid, MARKER_SPLIT_BRAIN));
}

/* Why the guest may run on another host, or NULL. */
static const char *why_on_other_host(const char *name, const char *uuid, StopKind stop) {
        if (stop == STOP_MIGRATED)
                return "It went to another host.";
        if (stop == STOP_BEFORE_ARRIVAL)
                return "It came from another host, and did not arrive.";
        if (migration_state_read(uuid, NULL) == MIGRATION_SPLIT_BRAIN)
                return "libvirtd did not run when its migration to another host ended.";
        if (has_open_migration(name))
                return "It was killed after a migration to another host had begun, which may have succeeded.";
        return NULL;
}

/* The site's scripts run before ours, and the guest may have been started on another host meanwhile. libvirt logs the stop before it calls
 * any of them. 0 if the log has no stop of this instance. */
static uint64_t age_of_stop(const char *name, const char *uuid) {
        uint64_t stop_usec = read_log(name).stop_usec, now_usec = clock_usec(CLOCK_REALTIME);

        if (stop_usec == 0 || stop_usec > now_usec)
                return 0;
        return now_usec - stop_usec < held_instance_age(uuid, name) ? now_usec - stop_usec : 0;
}

/* why: from why_on_other_host(). */
static int write_stop_markers(const char *name, const char *uuid, StopKind stop, const char *why) {
        int r = 0;

        if (why) {
                r = migration_marker_write(uuid, MARKER_OTHER_HOST | MARKER_DURABLE, why);
                if (r < 0) /* needs no disk, and is equivalent for a stopped domain */
                        (void) migration_marker_write(uuid, MARKER_SPLIT_BRAIN, why);
        } else if (stop != STOP_BEFORE_START)
                r = migration_marker_remove(uuid, MARKER_OTHER_HOST | MARKER_DEPARTED);
        if (r >= 0 && stop == STOP_MIGRATED)
                r = migration_marker_write(uuid, MARKER_DEPARTED | MARKER_DURABLE, why);
        if (r < 0)
                return r;
        r = migration_marker_remove(uuid, MARKER_SPLIT_BRAIN);
        if (r < 0 || (stop != STOP_HERE && stop != STOP_MIGRATED))
                return r;
        return migration_marker_write_stop(uuid, HOOK_SCRIPT_PATH, age_of_stop(name, uuid));
}

static bool was_killed_by_mistake(const char *name) {
        _cleanup_free_ char *tail = NULL;
        ssize_t n = domain_log_read(name, &tail);

        return n > 0 && log_shows_mistaken_kill(tail, (size_t) n, qemu_daemon_pid());
}

static void settle_standby(const char *name, const char *uuid, bool has_stayed_here) {
        if (has_stayed_here && standby_exists(uuid) && was_killed_by_mistake(name) &&
                standby_activate(uuid) >= 0)
                log_notice(
                        "Domain %s: libvirt has killed its new QEMU in place of the fenced one. Repeating the start.",
                        name);
        else
                (void) standby_remove(uuid);
}

int lifecycle_stopped(const char *name, const char *uuid) {
        DomainStatus status;
        StopKind stop =
                read_status(name, &status) < 0 ? STOP_BEFORE_START : job_instance_stop_kind(uuid, &status);
        const char *why = why_on_other_host(name, uuid, stop);
        uint64_t prepared_usec = job_instance_time(uuid);

        job_instance_forget(uuid);
        int r = write_stop_markers(name, uuid, stop, why);
        /* A start that has failed early leaves the previous instance at the end of the log. */
        if (r >= 0)
                record_watched(name, uuid, stop == STOP_BEFORE_START ? prepared_usec : 0);
        settle_standby(name, uuid, !why);
        if (why && stop != STOP_MIGRATED)
                log_notice("Domain %s stopped here, but may be running on another host: %s", name, why);
        return log_marker_error(name, r);
}

/* When libvirtd starts, records the migrations that its predecessor left unfinished, and expires old markers. */

#define UNSETTLED "libvirtd did not run when its migration to another host ended."

enum { KEEP_SEC = 90 * 24 * 3600 };

/* Other libvirt daemons, such as virtnetworkd, also call the hook when they start. If the QEMU driver holds its lock,
 * it is running and the status files are current. */
static bool driver_is_running(void) {
        return hook_find_daemon(&hook_paths, &(pid_t){ 0 }) > 0;
}

static int read_uuid(const char *xml, size_t size, char ret[static WIRE_UUID_SIZE + 1]) {
        const char *reason;
        Channels channels;
        int r = channels_parse(xml, size, NULL, &channels, &reason);

        if (r >= 0)
                memcpy(ret, channels.uuid, sizeof(channels.uuid));
        return r;
}

typedef struct StatusScan {
        bool second_pass; /* sync the markers, which may exceed the time limit */
        bool found;
} StatusScan;

/* Returns 1 and the UUID if the domain may run on two hosts, otherwise 0. Also records an interrupted local job. */
static int read_left_status(const char *name, int fd, char ret_uuid[static WIRE_UUID_SIZE + 1]) {
        _cleanup_free_ char *xml = NULL;
        size_t size = 0;
        DomainStatus status;
        int r = domain_file_read(fd, &xml, &size);

        if (r < 0)
                return r;
        r = status_parse(xml, size, &status);
        if (r < 0)
                return r;
        if (status_has_local_job(&status) && read_uuid(xml, size, ret_uuid) >= 0) {
                r = job_instance_abandon(ret_uuid, &status);
                if (r < 0)
                        log_warning_errno(
                                r, "Domain %s: cannot record its interrupted %s job: %m", name, status.job);
        }
        RestartState state = status_restart_state(&status);

        if (state == RESTART_SETTLED || (state == RESTART_FROZEN && !has_open_migration(name)))
                return 0;
        r = read_uuid(xml, size, ret_uuid);
        return r < 0 ? r : 1;
}

static int mark_if_unsettled(const char *name, int fd, void *userdata) {
        StatusScan *scan = userdata;
        char uuid[WIRE_UUID_SIZE + 1];
        int r = read_left_status(name, fd, uuid);

        if (r <= 0)
                return r < 0 ? log_error_errno(r, "Domain %s: cannot read its status: %m", name) : 0;
        scan->found = true;
        r = migration_marker_write(uuid, MARKER_SPLIT_BRAIN, UNSETTLED);
        if (r >= 0)
                r = migration_marker_write(
                        uuid, MARKER_OTHER_HOST | (scan->second_pass ? MARKER_DURABLE : 0), UNSETTLED);
        if (scan->second_pass)
                log_warning("Domain %s may be running on two hosts: " UNSETTLED
                            " If it also runs on the other host, destroy it on one of them",
                        name);
        return log_marker_error(name, r);
}

static bool is_expired(StateDir dir, const char *name) {
        struct stat st;

        return state_stat(dir, name, &st) >= 0 && S_ISREG(st.st_mode) &&
               st.st_mtim.tv_sec < time(NULL) - KEEP_SEC;
}

/* Recent markers are not touched, because that would change their migration_marker_stamp(). */
static int renew_marker(StateDir dir, int definition_fd) {
        _cleanup_free_ char *xml = NULL;
        char uuid[WIRE_UUID_SIZE + 1];
        size_t size = 0;
        int r = domain_file_read(definition_fd, &xml, &size);

        if (r < 0)
                return r;
        r = read_uuid(xml, size, uuid);
        if (r < 0 || !is_expired(dir, uuid))
                return r;
        return state_touch(dir, uuid, STATE_NO_SYNC);
}

static int on_defined_domain(const char *name, int fd, void *userdata) {
        int r = renew_marker(*(StateDir *) userdata, fd);

        return r < 0 ? log_error_errno(r, "Domain %s: cannot renew its migration marker: %m", name) : 0;
}

/* Returns 1 if there are expired markers, otherwise 0. Optionally removes them. */
static int find_expired(StateDir dir, bool remove) {
        _cleanup_listing_ StateListing listing = state_list(dir);
        bool found = false;

        for (const char *name; (name = state_next(&listing));)
                if (is_expired(dir, name)) {
                        found = true;
                        if (remove)
                                (void) state_remove(dir, name);
                }
        return listing.error ?: found;
}

/* Removes the expired markers of transient domains, after renewing those of defined domains. */
static int expire_markers(StateDir dir) {
        int r = find_expired(dir, false);

        if (r <= 0)
                return r < 0 ? log_error_errno(r, "Cannot read %s: %m", state_dir_path(dir)) : 0;
        r = domain_files_each(LIBVIRT_DEFINITION_DIR, on_defined_domain, &dir);
        if (r < 0)
                return r;
        (void) find_expired(dir, true);
        return 0;
}

/* The times of starts must stay as they are. That of a domain that was once fenced is the evidence for its restores. */
static void expire_starts(void) {
        _cleanup_listing_ StateListing listing = state_list(DIR_STARTED);

        for (const char *name; (name = state_next(&listing));)
                if (is_expired(DIR_STARTED, name) && !(wire_is_uuid(name) && fence_time_read(name) != 0))
                        (void) state_remove(DIR_STARTED, name);
}

int lifecycle_daemon_start(void) {
        StatusScan scan = {};
        int r, k;

        if (driver_is_running())
                return 0;
        r = domain_files_each(LIBVIRT_STATUS_DIR, mark_if_unsettled, &scan);
        scan.second_pass = true;
        if (scan.found)
                r = domain_files_each(LIBVIRT_STATUS_DIR, mark_if_unsettled, &scan);
        expire_starts();
        k = expire_markers(DIR_HOOK_STATE);
        if (k >= 0)
                k = expire_markers(DIR_MIGRATED);
        if (k >= 0)
                k = expire_markers(DIR_DEPARTED);
        if (k >= 0)
                k = expire_markers(DIR_WATCHED);
        return r < 0 ? r : k;
}
