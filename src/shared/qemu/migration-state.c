/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/migration-state.h"

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/marker.h"
#include "basic/names.h"
#include "protocol/wire.h"
#include "qemu/hook-state.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

enum { RECORD_SIZE = 512 }; /* of a stop marker, with its NUL */

const MarkerPaths marker_paths = {
        .state = HOOK_STATE_DIR,
        .run = HOOK_RUN_DIR,
        .script = HOOK_SCRIPT_PATH,
        .report = HOOK_REPORT_PATH,
};

static int marker_path(
        const MarkerPaths *paths, const char *uuid, MigrationMarker marker, char ret[static PATH_MAX]) {
        int n;

        if (!wire_is_uuid(uuid))
                return -EINVAL;
        if (marker & MARKER_OTHER_HOST)
                n = snprintf(ret, PATH_MAX, "%s/%s", paths->state, uuid);
        else if (marker & (MARKER_MIGRATED | MARKER_DEPARTED))
                n = snprintf(ret, PATH_MAX, "%s/%s/%s", paths->state,
                        marker & MARKER_MIGRATED ? "moved" : "departed", uuid);
        else
                n = snprintf(ret, PATH_MAX, "%s/%s/%s", paths->run,
                        marker & MARKER_SPLIT_BRAIN ? "torn" : "ended", uuid);
        return n < PATH_MAX ? 0 : -ENAMETOOLONG;
}

/* Cuts off the last component. False for the root. */
static bool go_up(char *path) {
        char *slash = strrchr(path, '/');

        if (!slash || slash == path)
                return false;
        *slash = '\0';
        return true;
}

/* Returns 0 if the stop time is unknown, or the hook has changed since. */
static uint64_t read_stop_time(const MarkerPaths *paths, const char *uuid) {
        char path[PATH_MAX], record[RECORD_SIZE], want[RECORD_SIZE];
        const HookReport hook = hook_report_read(paths->report);

        if (hook.state != HOOK_ACTIVE || marker_path(paths, uuid, MARKER_STOPPED, path) < 0 ||
                read_file_string(AT_FDCWD, path, O_NOFOLLOW, record, sizeof(record)) <= 0)
                return 0;
        uint64_t usec = strtoull(record, NULL, 10);
        int n = snprintf(want, sizeof(want), "%" PRIu64 "%s\n", usec, hook.fingerprint);
        return n < (int) sizeof(want) && streq(record, want) && usec <= now_boottime() ? usec : 0;
}

/* True if in doubt, which is safe because these markers only restrict. */
static bool has_marker(const MarkerPaths *paths, const char *uuid, MigrationMarker marker) {
        char path[PATH_MAX];

        return marker_path(paths, uuid, marker, path) < 0 || access(path, F_OK) == 0 || errno != ENOENT;
}

MigrationState migration_state_read(const MarkerPaths *paths, const char *uuid, uint64_t *ret_usec) {
        uint64_t stopped_usec = read_stop_time(paths, uuid);

        if (ret_usec)
                *ret_usec = stopped_usec;
        if (has_marker(paths, uuid, MARKER_SPLIT_BRAIN))
                return MIGRATION_SPLIT_BRAIN;
        if (has_marker(paths, uuid, MARKER_OTHER_HOST))
                return MIGRATION_OTHER_HOST;
        return stopped_usec > 0 ? MIGRATION_STOPPED_HERE : MIGRATION_UNKNOWN;
}

bool migration_state_has_migrated(const MarkerPaths *paths, const char *uuid) {
        return has_marker(paths, uuid, MARKER_MIGRATED) ||
               hook_report_read(paths->report).state != HOOK_ACTIVE;
}

bool migration_state_is_unaccounted(const MarkerPaths *paths, const char *uuid) {
        return has_marker(paths, uuid, MARKER_DEPARTED) && has_marker(paths, uuid, MARKER_OTHER_HOST);
}

int migration_marker_stamp(const MarkerPaths *paths, const char *uuid, char ret[static MARKER_STAMP_SIZE]) {
        char path[PATH_MAX];
        struct stat st;
        int r = marker_path(paths, uuid, MARKER_OTHER_HOST, path);

        if (r < 0)
                return r;
        if (lstat(path, &st) < 0)
                return -errno;
        (void) snprintf(ret, MARKER_STAMP_SIZE, "%ju %jd.%09ld", (uintmax_t) st.st_ino,
                (intmax_t) st.st_ctim.tv_sec, st.st_ctim.tv_nsec);
        return 0;
}

/* Creates the parent and grandparent directories of a path. */
static void make_directories(const char *path) {
        char directory[PATH_MAX], above[PATH_MAX];

        COPY_STRING(directory, path);
        if (!go_up(directory))
                return;
        COPY_STRING(above, directory);
        if (go_up(above))
                (void) mkdir(above, 0755);
        (void) mkdir(directory, 0755);
}

static int create_marker(const char *path) {
        static const int flags = O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW;
        int fd = open(path, flags, 0644);

        if (fd < 0 && errno == ENOENT) {
                make_directories(path);
                fd = open(path, flags, 0644);
        }
        return fd < 0 ? -errno : fd;
}

/* Syncs the file and its directory entry. */
static int sync_marker(int fd, const char *directory) {
        _cleanup_close_ int dir = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        return fsync(fd) < 0 || dir < 0 || fsync(dir) < 0 ? -errno : 0;
}

static int write_stop_marker(const MarkerPaths *paths, const char *path) {
        char record[RECORD_SIZE], hook[HOOK_FINGERPRINT_SIZE];
        int r = hook_fingerprint(paths->script, hook);

        if (r < 0)
                return r;
        int n = snprintf(record, sizeof(record), "%" PRIu64 "%s\n", now_boottime(), hook);
        if (n >= (int) sizeof(record))
                return -ENAMETOOLONG;
        _cleanup_close_ int fd = create_marker(path);
        if (fd < 0)
                return fd;
        return write(fd, record, (size_t) n) < 0 ? -errno : 0; /* readers reject a partial write */
}

int migration_marker_write(
        const MarkerPaths *paths, const char *uuid, MigrationMarker marker, const char *text) {
        char path[PATH_MAX];
        int r = marker_path(paths, uuid, marker, path);

        if (r < 0)
                return r;
        if (marker & MARKER_STOPPED)
                return write_stop_marker(paths, path);
        _cleanup_close_ int fd = create_marker(path);
        if (fd < 0)
                return fd;
        /* Only the file's existence matters, so a full disk is not an error. */
        (void) dprintf(fd, "%s\n", text);
        return marker & MARKER_DURABLE && go_up(path) ? sync_marker(fd, path) : 0;
}

/* MARKER_OTHER_HOST becomes MARKER_MIGRATED, disk space permitting. */
static int remove_marker(const MarkerPaths *paths, const char *uuid, MigrationMarker marker) {
        char path[PATH_MAX], moved[PATH_MAX];
        int r = marker_path(paths, uuid, marker, path);

        if (r < 0)
                return r;
        if (marker == MARKER_OTHER_HOST && access(path, F_OK) == 0 &&
                marker_path(paths, uuid, MARKER_MIGRATED, moved) >= 0) {
                make_directories(moved);
                if (rename(path, moved) == 0)
                        return 0;
        }
        return unlink(path) < 0 ? -errno : 0;
}

int migration_marker_remove(const MarkerPaths *paths, const char *uuid, MigrationMarker markers) {
        static const MigrationMarker each[] = { MARKER_OTHER_HOST, MARKER_SPLIT_BRAIN, MARKER_STOPPED,
                MARKER_DEPARTED };
        int r = 0;

        for (size_t i = 0; i < ELEMENTSOF(each); i++) {
                int k = markers & each[i] ? remove_marker(paths, uuid, each[i]) : -ENOENT;

                if (k < 0 && k != -ENOENT && r >= 0)
                        r = k;
        }
        return r;
}

static int open_stale_record(const char *directory, const char *uuid, int flags) {
        char path[PATH_MAX];

        if (snprintf(path, sizeof(path), "%s/%s", directory, uuid) >= (int) sizeof(path))
                return -1;
        return open(path, flags | O_CLOEXEC | O_NOFOLLOW, 0600);
}

void stale_marker_record(const char *directory, const MarkerPaths *paths, const char *uuid) {
        char stamp[MARKER_STAMP_SIZE];

        if (migration_marker_stamp(paths, uuid, stamp) < 0)
                return;
        (void) mkdir(directory, 0700);
        _cleanup_close_ int fd = open_stale_record(directory, uuid, O_WRONLY | O_CREAT | O_TRUNC);
        if (fd < 0 || write_all(fd, stamp, strlen(stamp)) < 0)
                log_warning_errno(errno,
                        "Cannot record in %s that %s was destroyed: %m. Until it is started here again, it is treated as possibly running on another host.",
                        directory, uuid);
}

bool stale_marker_is_recorded(const char *directory, const MarkerPaths *paths, const char *uuid) {
        char stamp[MARKER_STAMP_SIZE], recorded[MARKER_STAMP_SIZE] = "";
        _cleanup_close_ int fd = open_stale_record(directory, uuid, O_RDONLY);

        return fd >= 0 && read_all(fd, recorded, sizeof(recorded) - 1) > 0 &&
               migration_marker_stamp(paths, uuid, stamp) == 0 && streq(recorded, stamp);
}

int log_mark_record(const char *directory, const char *file, uint64_t mark) {
        char text[32];

        (void) snprintf(text, sizeof(text), "%" PRIu64 "\n", mark);
        return marker_write(directory, file, text, false);
}

uint64_t log_mark_read(const char *directory, const char *file) {
        _cleanup_free_ char *text = strchr(file, '/') ? NULL : marker_read(directory, file);

        return text ? strtoull(text, NULL, 10) : 0;
}
