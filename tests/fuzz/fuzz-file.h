/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A temporary directory, for parsers that open their files themselves. */

#include <ftw.h>
#include <sys/stat.h>

#include "../unit/shared/state-tree.h"
#include "fuzz.h"

static inline const char *fuzz_directory(void);

static inline int fuzz_remove_entry(const char *path, const struct stat *st, int type, struct FTW *walk) {
        return remove(path);
}

static inline void fuzz_remove_directory(void) {
        (void) nftw(fuzz_directory(), fuzz_remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

/* Created at the first call, and removed at exit. Every state directory is moved below it. */
static inline const char *fuzz_directory(void) {
        static char path[256];

        if (!path[0]) {
                (void) snprintf(path, sizeof(path), "%s/fuzz-XXXXXX", getenv("TMPDIR") ?: "/tmp");
                check(mkdtemp(path) && atexit(fuzz_remove_directory) == 0);
                log_set_max_level(-1);
                state_tree_relocate_all(path);
        }
        return path;
}

/* Writes a file and its parents in that directory. The path is valid until the next call. */
static inline const char *fuzz_write(const char *name, const void *data, size_t size) {
        static char path[PATH_MAX];
        size_t n = strlen(fuzz_directory()) + 1;

        (void) snprintf(path, sizeof(path), "%s/%s", fuzz_directory(), name);
        for (char *slash = strchr(path + n, '/'); slash; slash = strchr(slash + 1, '/')) {
                *slash = 0;
                check(mkdir(path, 0700) == 0 || errno == EEXIST);
                *slash = '/';
        }
        (void) unlink(path); /* truncating would make ext4 write the file to disk */
        _cleanup_close_ int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        check(fd >= 0 && write_all(fd, data, size) == 0);
        return path;
}

/* Writes a file in a state directory, whatever its contents and size. */
static inline void fuzz_write_state(StateDir dir, const char *name, const void *data, size_t size) {
        size_t n = strlen(fuzz_directory()) + 1;
        char path[STATE_TREE_PATH_SIZE];

        (void) snprintf(path, sizeof(path), "%s/%s", state_dir_path(dir) + n, name);
        (void) fuzz_write(path, data, size);
}
