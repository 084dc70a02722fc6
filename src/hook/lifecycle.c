/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "channel.h"
#include "domain-files.h"
#include "domain-status.h"
#include "file-io.h"
#include "hook-state.h"
#include "hook.h"
#include "log.h"
#include "migration-state.h"
#include "names.h"
#include "start-lock.h"
#include "text-file.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

/* The file has one of these texts, or a Status.job_id. */
#define UNKNOWN_JOB "" /* needs no space in /run */
#define ABANDONED   "abandoned"

static const char *make_path(const char *directory, const char *uuid, char ret[static PATH_MAX]) {
        (void) snprintf(ret, PATH_MAX, "%s/job-%.36s", directory, uuid);
        return ret;
}

static int store(const char *directory, const char *uuid, const char *text) {
        char path[PATH_MAX];

        return text_file_write(make_path(directory, uuid, path), text, false);
}

/* True if in doubt, which keeps the migration markers. */
static bool belongs_to_job(const char *directory, const char *uuid, const Status *s) {
        _cleanup_free_ char *text = NULL;
        char path[PATH_MAX];
        int r = text_file_read(make_path(directory, uuid, path), &text);

        if (r < 0)
                return r != -ENOENT && status_has_local_job(s);
        return strcmp(text, ABANDONED) == 0 ||
               (status_has_local_job(s) && (strcmp(text, UNKNOWN_JOB) == 0 || strcmp(text, s->job_id) == 0));
}

int job_instance_prepare(const char *directory, const char *uuid) {
        return store(directory, uuid, UNKNOWN_JOB);
}

int job_instance_bind(const char *directory, const char *uuid, const Status *s) {
        return store(directory, uuid, s->job_id);
}

int job_instance_abandon(const char *directory, const char *uuid, const Status *s) {
        return belongs_to_job(directory, uuid, s) ? store(directory, uuid, ABANDONED) : 0;
}

void job_instance_forget(const char *directory, const char *uuid) {
        char path[PATH_MAX];

        (void) unlink(make_path(directory, uuid, path));
}

StopKind job_instance_stop_kind(const char *directory, const char *uuid, const Status *s) {
        StopKind end = status_stop_kind(s);

        return (end == STOP_HERE || end == STOP_UNSEEN) && belongs_to_job(directory, uuid, s)
                       ? STOP_BEFORE_START
                       : end;
}

#define LIBVIRT_LOG_DIR "/var/log/libvirt/qemu"

enum { LOG_TAIL_SIZE = 1024 * 1024 }; /* an unfinished migration is at the end of a log */

static int read_status(const char *name, Status *ret) {
        int r = domain_status_read(name, ret);

        return r < 0 ? log_error_errno(r, "Domain %s: cannot read its status: %m", name) : 0;
}

/* log_has_open_migration() for the domain's log. */
/* False without a log: libvirt can be configured not to write one. */
static bool lifecycle_has_open_migration(const char *name) {
        _cleanup_close_ int fd = domain_file_open(LIBVIRT_LOG_DIR, name, ".log");
        _cleanup_free_ char *tail = malloc(LOG_TAIL_SIZE);
        off_t end = fd >= 0 ? lseek(fd, 0, SEEK_END) : 0;
        ssize_t n;

        if (fd < 0 || !tail)
                return false;
        n = pread(fd, tail, LOG_TAIL_SIZE, end > LOG_TAIL_SIZE ? end - LOG_TAIL_SIZE : 0);
        return n > 0 && log_has_open_migration(tail, (size_t) n);
}

static int report(const char *name, int r) {
        return r < 0 ? log_error_errno(r, "Domain %s: cannot record its migration state: %m", name) : 0;
}

/* libvirt already reports the domain as active, so a host that takes the start lock later sees that. */
int lifecycle_prepare(const char *name, const char *uuid) {
        _cleanup_close_ int intent_dir = open(INTENT_LOG_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        if (intent_dir >= 0 && start_lock_is_held(intent_dir, uuid))
                return log_error_errno(EALREADY,
                        "Not starting domain %s: another host is starting it for a fence request", name);
        int r = migration_marker_remove(&marker_paths, uuid, MARKER_STOPPED),
            k = job_instance_prepare(HOOK_RUN_DIR, uuid);
        return report(name, r < 0 ? r : k);
}

int lifecycle_migrate(const char *name, const char *uuid) {
        _cleanup_close_ int intent_dir =
                open(INTENT_LOG_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
        char lock[64];

        (void) snprintf(lock, sizeof(lock), "%.36s" START_LOCK_SUFFIX, uuid);
        if (intent_dir >= 0)
                (void) unlinkat(intent_dir, lock, 0);
        return 0;
}

int lifecycle_started(const char *name, const char *uuid) {
        Status s;
        int r = read_status(name, &s);

        if (r < 0)
                return r;
        StartKind start = status_start_kind(&s);
        if (start ==
                START_UNDECIDED) /* existing markers remain valid, until lifecycle_stopped() knows better */
                return report(name, job_instance_bind(HOOK_RUN_DIR, uuid, &s));
        job_instance_forget(HOOK_RUN_DIR, uuid);
        if (start == START_BOOT)
                return report(name, migration_marker_remove(
                                            &marker_paths, uuid, MARKER_OTHER_HOST | MARKER_SPLIT_BRAIN));
        /* libvirt calls no hook when the migration completes; lifecycle_stopped() learns the outcome. */
        r = migration_marker_write(&marker_paths, uuid, MARKER_OTHER_HOST,
                "It came from another host; whether it arrived is not known.");
        if (r >= 0)
                r = migration_marker_remove(&marker_paths, uuid, MARKER_SPLIT_BRAIN);
        return report(name, r);
}

/* Why the guest may run on another host, or NULL. */
static const char *why_on_other_host(const char *name, const char *uuid, StopKind end) {

        if (end == STOP_MIGRATED)
                return "It went to another host.";
        if (end == STOP_BEFORE_ARRIVAL)
                return "It came from another host, and did not arrive.";
        if (migration_state_read(&marker_paths, uuid, NULL) == MIGRATION_SPLIT_BRAIN)
                return "libvirtd did not run when its migration to another host ended.";
        if (lifecycle_has_open_migration(name))
                return "It was killed after a migration to another host had begun, which may have succeeded.";
        return NULL;
}

int lifecycle_stopped(const char *name, const char *uuid) {
        Status s;
        StopKind end = read_status(name, &s) < 0 ? STOP_BEFORE_START
                                                 : job_instance_stop_kind(HOOK_RUN_DIR, uuid, &s);
        const char *why = why_on_other_host(name, uuid, end);
        int r = 0;

        job_instance_forget(HOOK_RUN_DIR, uuid);
        if (why) {
                r = migration_marker_write(&marker_paths, uuid, MARKER_OTHER_HOST | MARKER_DURABLE, why);
                if (r < 0) /* needs no disk, and is equivalent for a stopped domain */
                        (void) migration_marker_write(&marker_paths, uuid, MARKER_SPLIT_BRAIN, why);
        } else if (end != STOP_BEFORE_START)
                r = migration_marker_remove(&marker_paths, uuid, MARKER_OTHER_HOST);
        if (r >= 0)
                r = migration_marker_remove(&marker_paths, uuid, MARKER_SPLIT_BRAIN);
        if (r >= 0 && (end == STOP_HERE || end == STOP_MIGRATED))
                r = migration_marker_write(&marker_paths, uuid, MARKER_STOPPED, NULL);
        if (why && end != STOP_MIGRATED)
                log_notice("Domain %s stopped here, but may be running on another host: %s", name, why);
        return report(name, r);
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
        Channels c;
        int r = channels_parse(xml, size, NULL, &c, &reason);

        if (r >= 0)
                memcpy(ret, c.uuid, sizeof(c.uuid));
        return r;
}

typedef struct Search {
        bool again; /* second pass: sync the markers, which may exceed the time limit */
        bool found;
} Search;

static int check_status(const char *name, int fd, void *userdata) {
        Search *search = userdata;
        _cleanup_free_ char *xml = NULL;
        char uuid[WIRE_UUID_SIZE + 1];
        size_t size = 0;
        RestartState a;
        Status s;
        int r = domain_file_read(fd, &xml, &size);

        if (r >= 0)
                r = status_parse(xml, size, &s);
        if (r >= 0 && status_has_local_job(&s) && read_uuid(xml, size, uuid) >= 0) {
                int k = job_instance_abandon(HOOK_RUN_DIR, uuid, &s);

                if (k < 0)
                        log_warning_errno(
                                k, "Domain %s: cannot record its interrupted %s job: %m", name, s.job);
        }
        a = r >= 0 ? status_restart_state(&s) : RESTART_UNSETTLED;
        if (a == RESTART_SETTLED || (a == RESTART_FROZEN && !lifecycle_has_open_migration(name)))
                return 0;
        if (r >= 0)
                r = read_uuid(xml, size, uuid);
        if (r < 0)
                return log_error_errno(r, "Domain %s: cannot read its status: %m", name);
        search->found = true;
        r = migration_marker_write(&marker_paths, uuid, MARKER_SPLIT_BRAIN, UNSETTLED);
        if (r >= 0)
                r = migration_marker_write(&marker_paths, uuid,
                        MARKER_OTHER_HOST | (search->again ? MARKER_DURABLE : 0), UNSETTLED);
        if (search->again)
                log_warning("Domain %s may be running on two hosts: " UNSETTLED
                            " If it also runs on the other host, destroy it on one of them",
                        name);
        return r < 0 ? log_error_errno(r, "Domain %s: cannot record its migration state: %m", name) : 0;
}

static bool is_old(int directory, const char *record) {
        struct stat st;

        return fstatat(directory, record, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode) &&
               st.st_mtim.tv_sec < time(NULL) - KEEP_SEC;
}

/* Recent markers are not touched, because that would change their migration_marker_stamp(). */
static int renew_record(const char *name, int fd, void *userdata) {
        int *directory = userdata;
        _cleanup_free_ char *xml = NULL;
        char uuid[WIRE_UUID_SIZE + 1];
        size_t size = 0;
        int r = domain_file_read(fd, &xml, &size);

        if (r >= 0)
                r = read_uuid(xml, size, uuid);
        if (r >= 0 && is_old(*directory, uuid) && utimensat(*directory, uuid, NULL, AT_SYMLINK_NOFOLLOW) < 0)
                r = -errno;
        return r < 0 ? log_error_errno(r, "Domain %s: cannot renew its migration marker: %m", name) : 0;
}

/* Returns whether there are expired markers, and optionally removes them. */
static bool find_old(DIR *dir, bool remove) {
        struct dirent *entry;
        bool found = false;

        rewinddir(dir);
        while ((entry = readdir(dir)))
                if (is_old(dirfd(dir), entry->d_name)) {
                        found = true;
                        if (remove)
                                (void) unlinkat(dirfd(dir), entry->d_name, 0);
                }
        return found;
}

/* Removes the expired markers of transient domains, after renewing those of defined domains. */
static int sweep(const char *directory) {
        DIR *dir = opendir(directory);
        int r = 0, fd;

        if (!dir)
                return errno == ENOENT ? 0 : log_error_errno(errno, "Cannot read %s: %m", directory);
        fd = dirfd(dir);
        if (find_old(dir, false)) {
                r = domain_files_each(LIBVIRT_DEFINITION_DIR, renew_record, &fd);
                if (r >= 0)
                        (void) find_old(dir, true);
        }
        (void) closedir(dir);
        return r;
}

int lifecycle_daemon_start(void) {
        Search search = {};
        int r, k;

        if (driver_is_running())
                return 0;
        r = domain_files_each(LIBVIRT_STATUS_DIR, check_status, &search);
        search.again = true;
        if (search.found)
                r = domain_files_each(LIBVIRT_STATUS_DIR, check_status, &search);
        k = sweep(HOOK_STATE_DIR);
        if (k >= 0)
                k = sweep(HOOK_STATE_DIR "/moved");
        return r < 0 ? r : k;
}
