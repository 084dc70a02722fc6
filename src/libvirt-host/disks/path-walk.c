/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "disks/path-walk.h"

#include <stdio.h>
#include <sys/stat.h>

enum { LINKS_MAX = 40 }; /* same as the kernel */

/* State of a path resolution. `done` contains no symbolic links, and is "" for the root. */
typedef struct Walk {
        char done[PATH_MAX], rest[PATH_MAX];
        unsigned n_links;
        const char *root;
} Walk;

static void leave_directory(Walk *w) {
        char *slash = strrchr(w->done, '/');

        if (slash)
                *slash = '\0';
}

/* Moves one name from `rest` to the end of `done`. 1, 0 when `rest` is empty, or -ENAMETOOLONG. */
static int take_name(Walk *w) {
        const char *name = w->rest + strspn(w->rest, "/");
        size_t n = strcspn(name, "/"), used = strlen(w->done);

        if (n == 0)
                return 0;
        if (n == 2 && memcmp(name, "..", 2) == 0)
                leave_directory(w);
        else if (n != 1 || *name != '.') {
                if (used + 1 + n >= sizeof(w->done))
                        return -ENAMETOOLONG;
                w->done[used] = '/';
                memcpy(w->done + used + 1, name, n);
                w->done[used + 1 + n] = '\0';
        }
        memmove(w->rest, name + n, strlen(name + n) + 1);
        return 1;
}

/* Replaces the link at the end of `done` by its target. */
static int take_link(Walk *w, const char *link) {
        char target[PATH_MAX];
        size_t n_rest = strlen(w->rest);

        if (++w->n_links > LINKS_MAX)
                return -ELOOP;
        ssize_t length = readlink(link, target, sizeof(target));
        if (length <= 0)
                return length < 0 ? -errno : -ENOENT;
        size_t n = (size_t) length;
        if (n + n_rest >= sizeof(w->rest))
                return -ENAMETOOLONG;
        /* `rest` is empty or begins with a slash */
        memmove(w->rest + n, w->rest, n_rest + 1);
        memcpy(w->rest, target, n);
        if (target[0] == '/')
                w->done[0] = '\0';
        else
                leave_directory(w);
        return 0;
}

/* Looks at `done`. Returns 1 if it was a link, which is now replaced, 0, or a negative errno. */
static int examine(Walk *w, struct stat *ret) {
        char path[PATH_MAX];

        if (snprintf(path, sizeof(path), "%s%s", w->root, w->done[0] ? w->done : "/") >= (int) sizeof(path))
                return -ENAMETOOLONG;
        if (lstat(path, ret) < 0)
                return -errno;
        return S_ISLNK(ret->st_mode) ? take_link(w, path) ?: 1 : 0;
}

bool path_names_device(const Mount *mount, const char *path) {
        return streq(mount->point, "/dev") && starts_with(path, "/dev/");
}

static int walk(Walk *w, const Mounts *mounts, WalkMode mode, struct stat *st) {
        bool is_blind = false;

        for (;;) {
                const Mount *mount = mounts_find(mounts, w->done[0] ? w->done : "/");
                int r;

                *st = (struct stat){};
                if (!mount)
                        return -EBADMSG;
                if (path_names_device(mount, w->done))
                        return 0;
                if (!mount_is_single_host(mount)) {
                        /* `done` may be a link, with an unknown parent */
                        if (starts_with(w->rest + strspn(w->rest, "/"), "..")) {
                                w->rest[0] = '\0';
                                return 0;
                        }
                        is_blind = mode == WALK_UNTIL_REMOTE;
                } else if (!is_blind) {
                        r = examine(w, st);
                        if (r < 0)
                                return r;
                        if (r > 0)
                                continue;
                }
                /* On a file system that we do not access, a component may be a symbolic link. It is treated as part of
                 * that file system. A mount point is never a link. */
                r = take_name(w);
                if (r <= 0) {
                        if (r == 0)
                                w->rest[0] = '\0';
                        return r;
                }
        }
}

int path_resolve(
        const char *root, const Mounts *mounts, const char *path, WalkMode mode, ResolvedPath *ret) {
        _cleanup_free_ Walk *w = calloc(1, sizeof(*w));
        struct stat st = {};

        *ret = (ResolvedPath){};
        if (!w)
                return -ENOMEM;
        if (path[0] != '/')
                return -EINVAL;
        if (strlen(path) >= sizeof(w->rest))
                return -ENAMETOOLONG;
        w->root = root;
        COPY_STRING(w->rest, path);
        int r = walk(w, mounts, mode, &st);
        if (snprintf(ret->path, sizeof(ret->path), "%s%s", w->done[0] || w->rest[0] ? w->done : "/",
                    w->rest) >= (int) sizeof(ret->path))
                return -ENAMETOOLONG;
        ret->type = st.st_mode & S_IFMT;
        ret->device = S_ISBLK(st.st_mode) ? st.st_rdev : 0;
        return r;
}
