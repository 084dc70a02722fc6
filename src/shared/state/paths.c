/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "state/paths.h"

#include "basic/file-io.h"
#include "state/directories.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

enum { LINKS_MAX = 40 };

/* The topmost directory of a service that the path leads through. */
static StateDir find_untrusted(const char *path) {
        for (StateDir dir = DIR_NONE + 1; dir < _STATE_DIR_MAX; dir++) {
                const char *prefix = state_dir_path(dir);

                if (starts_with(path, prefix) && path[strlen(prefix)] == '/' &&
                        state_dir_is_untrusted(dir) && !state_dir_is_untrusted(state_dir_rules(dir)->parent))
                        return dir;
        }
        return DIR_NONE;
}

/* Replaces the link, which is the first component of `path`, with its target. Returns 1 if that is in the same directory, otherwise 0. */
static int expand_link(int link, char path[static PATH_MAX]) {
        char target[PATH_MAX] = "", expanded[PATH_MAX];

        if (readlinkat(link, "", target, sizeof(target) - 1) < 0)
                return -errno;
        if (snprintf(expanded, sizeof(expanded), "%s%s", target, strchrnul(path, '/')) >= PATH_MAX)
                return -ENAMETOOLONG;
        copy_string_sized(path, PATH_MAX, expanded);
        return !strchr(target, '/') && !streq(target, "..");
}

/* Takes one component at a time from `path`, and moves *directory along. */
static int walk(int *directory, char path[static PATH_MAX], int flags) {
        bool has_left = false; /* by a link of root. The way may lead back */
        struct stat top;

        if (fstat(*directory, &top) < 0)
                return -errno;
        for (unsigned n_links = 0; n_links <= LINKS_MAX;) {
                const char *rest = strchrnul(path, '/');
                char name[PATH_MAX];
                struct stat st;

                (void) snprintf(name, sizeof(name), "%.*s", (int) (rest - path), path);
                _cleanup_close_ int fd =
                        openat(*directory, name[0] ? name : ".", O_PATH | O_CLOEXEC | O_NOFOLLOW);
                if (fd < 0 || fstat(fd, &st) < 0)
                        return -errno;
                if (S_ISLNK(st.st_mode)) {
                        int is_local = expand_link(fd, path);

                        if (is_local < 0)
                                return is_local;
                        bool may_be_planted = st.st_uid != 0 && (!has_left || st.st_uid == top.st_uid);
                        if (!is_local && may_be_planted)
                                return -ELOOP;
                        has_left = has_left || !is_local;
                        if (path[0] == '/') {
                                safe_close(*directory);
                                *directory = open_readonly(AT_FDCWD, "/", O_PATH | O_DIRECTORY);
                        }
                        n_links++;
                } else if (!rest[0])
                        return open_readonly(*directory, name[0] ? name : ".", flags | O_NOFOLLOW);
                else {
                        safe_close(*directory);
                        *directory = TAKE(fd, -1);
                        copy_string_sized(path, PATH_MAX, rest + 1);
                }
        }
        return -ELOOP;
}

int state_open_path(const char *path, int flags) {
        StateDir dir = find_untrusted(path);
        char rest[PATH_MAX];

        if (dir == DIR_NONE)
                return open_readonly(AT_FDCWD, path, flags);
        _cleanup_close_ int directory = open_readonly(AT_FDCWD, state_dir_path(dir), O_PATH | O_DIRECTORY);
        COPY_STRING(rest, path + strlen(state_dir_path(dir)) + 1);
        return directory < 0 ? directory : walk(&directory, rest, flags);
}

ssize_t state_read_path(const char *path, size_t max, char **ret) {
        _cleanup_close_ int fd = state_open_path(path, 0);

        return fd < 0 ? fd : read_all_alloc(fd, max, ret);
}
