/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* When libvirtd starts, records the migrations that its predecessor left unfinished, and expires old markers. */

#include "channel.h"
#include "domain-files.h"
#include "domain-status.h"
#include "hook-state.h"
#include "job-instance.h"
#include "lifecycle.h"
#include "log.h"
#include "migration-state.h"
#include "names.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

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
