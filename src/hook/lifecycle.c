/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "lifecycle.h"
#include "domain-files.h"
#include "domain-status.h"
#include "file-io.h"
#include "job-instance.h"
#include "log.h"
#include "migration-state.h"
#include "names.h"
#include "start-lock.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#define LIBVIRT_LOG_DIR "/var/log/libvirt/qemu"

enum { LOG_TAIL_SIZE = 1024 * 1024 }; /* an unfinished migration is at the end of a log */

static int read_status(const char *name, Status *ret) {
        int r = domain_status_read(name, ret);

        return r < 0 ? log_error_errno(r, "Domain %s: cannot read its status: %m", name) : 0;
}

/* False without a log: libvirt can be configured not to write one. */
bool lifecycle_has_open_migration(const char *name) {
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
        uint64_t usec;

        if (end == STOP_MIGRATED)
                return "It went to another host.";
        if (end == STOP_BEFORE_ARRIVAL)
                return "It came from another host, and did not arrive.";
        if (migration_state_read(&marker_paths, uuid, &usec) == MIGRATION_SPLIT_BRAIN)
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
