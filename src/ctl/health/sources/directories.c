/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The directories that the workers and fenced-gate(8) need. */

#include "gate/saved-image.h"
#include "health/sources/sources.h"
#include "qemu/domain-files.h"
#include "state/files.h"

#include <fcntl.h>
#include <pwd.h>
#include <sys/statvfs.h>

/* A start writes a few files of some pages each. */
enum { START_BYTES = 64 * 1024, START_FILES = 16 };

static void add_fault(Gathering *g, DirectoryFault fault, const char *path, const char *mount) {
        APPEND(g->facts.bad_directories, g->facts.n_bad_directories, (BadDirectory){ fault, path, mount });
}

/* No service creates these again, and the executor runs without them. */
static void find_unprepared(Gathering *g) {
        for (StateDir dir = DIR_NONE + 1; dir < _STATE_DIR_MAX; dir++)
                if (state_dir_rules(dir)->creator == MADE_ONLY_BY_TMPFILES &&
                        !path_may_exist(state_dir_path(dir)))
                        add_fault(g, DIRECTORY_UNPREPARED, state_dir_path(dir), NULL);
}

static mode_t search_bit(const struct stat *st, const struct passwd *user) {
        if (st->st_uid == user->pw_uid)
                return S_IXUSR;
        return st->st_gid == user->pw_gid ? S_IXGRP : S_IXOTH;
}

/* A worker that cannot look for a marker has to assume that it exists. Only the first is reported, since the others are usually below it. */
static void find_closed(Gathering *g) {
        const struct passwd *user = getpwnam(EXEC_USER);

        for (StateDir dir = DIR_NONE + 1; user && dir < _STATE_DIR_MAX; dir++) {
                const StateDirRules *rules = state_dir_rules(dir);
                struct stat st;

                /* The executor's own directories are checked by their use, and systemd resets those of a unit. */
                if (!(rules->readers & BY_WORKER) || !streq(rules->owner, "root") ||
                        rules->creator == MADE_BY_UNIT)
                        continue;
                if (stat(rules->path, &st) == 0 && !(st.st_mode & search_bit(&st, user))) {
                        add_fault(g, DIRECTORY_CLOSED, rules->path, NULL);
                        return;
                }
        }
}

/* The caller frees it. */
static char *find_mount_point(const char *directory) {
        char *path = must(strdup(directory));
        struct statx st;

        while (strrchr(path, '/') > path && statx(AT_FDCWD, path, 0, 0, &st) >= 0 &&
                !(st.stx_attributes & STATX_ATTR_MOUNT_ROOT))
                *strrchr(path, '/') = '\0';
        return path;
}

/* Returns whether it has found a fault. */
static bool find_unwritable(Gathering *g, const char *directory) {
        struct statvfs fs, run;

        if (statvfs(directory, &fs) < 0 || statvfs("/run", &run) < 0)
                return false;
        /* The sandbox of a service that examines this host makes all of /run read-only. */
        bool is_read_only = fs.f_flag & ST_RDONLY && !(run.f_flag & ST_RDONLY);
        bool lacks_space = fs.f_blocks > 0 && (uint64_t) fs.f_bfree * fs.f_frsize < START_BYTES;
        bool lacks_inodes = fs.f_files > 0 && fs.f_ffree < START_FILES;
        if (!is_read_only && !lacks_space && !lacks_inodes)
                return false;
        add_fault(g, is_read_only ? DIRECTORY_READ_ONLY : DIRECTORY_FULL, directory,
                gathering_keep(g, find_mount_point(directory)));
        return true;
}

static bool takes_no_records(void) {
        struct stat st;

        if (stat(GATE_HELD_DIR, &st) < 0)
                return errno == ENOENT;
        return !(st.st_mode & S_IWGRP);
}

static void find_faults_of_starts(Gathering *g) {
        find_closed(g);
        if (!find_unwritable(g, GATE_LEASE_DIR))
                (void) find_unwritable(g, LIBVIRT_STATUS_DIR);
        /* A worker creates a missing IMAGE_QUEUE_DIR. Without GATE_HELD_DIR, it makes only some starts itself. */
        if (!path_may_exist(GATE_DIR))
                add_fault(g, DIRECTORY_LACKS_IMAGES, GATE_DIR, NULL);
        else if (takes_no_records())
                add_fault(g, DIRECTORY_LACKS_RECORDS, GATE_HELD_DIR, NULL);
}

void gather_directories(Gathering *g) {
        if (facts_have_answer(&g->facts))
                find_unprepared(g);
        if (facts_need_starter(&g->facts))
                find_faults_of_starts(g);
        gathering_keep(g, g->facts.bad_directories);
}
