/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Determines whether a path is on local storage. File systems that may be remote are recognized from the mount table
 * and never accessed, because that would hang if their server is down. */

#include "storage/search.h"

#include <stdio.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

enum { LINKS_MAX = 40 }; /* same as the kernel */

static bool on_ram(StorageSearch *s, const Mount *m) {
        return true;
}

static bool on_device(StorageSearch *s, const Mount *m) {
        return search_device_number(s, m->device);
}

static bool on_btrfs(StorageSearch *s, const Mount *m) {
        return search_btrfs(s, m->source);
}

static bool on_zfs(StorageSearch *s, const Mount *m) {
        return search_zfs(s);
}

/* Writes to an overlay go to its upper layer, which cannot be a network file system but can be on a shared disk or
 * FUSE. Its path is from the namespace that mounted the overlay. If it cannot be resolved, this host is a container and
 * the overlay counts as local. */
static bool on_overlay(StorageSearch *s, const Mount *m) {
        static const char option[] = "upperdir=";
        const char *upper = strstr(m->options, option);
        _cleanup_free_ char *path = NULL;

        if (!upper)
                return true;
        upper += sizeof(option) - 1;
        path = strndup(upper, strcspn(upper, ","));
        if (!path)
                return search_fail_errno(s, -ENOMEM);
        return search_path(s, path) || s->is_inaccessible;
}

/* Mounting one of these on two hosts at once would corrupt it. Any other type may be remote or shared. */
typedef struct FileSystemType {
        const char *name;
        bool (*is_local)(StorageSearch *s, const Mount *m);
} FileSystemType;

static const FileSystemType types[] = {
        { "btrfs", on_btrfs },
        { "ext2", on_device },
        { "ext3", on_device },
        { "ext4", on_device },
        { "f2fs", on_device },
        { "jfs", on_device },
        { "overlay", on_overlay },
        { "ramfs", on_ram },
        { "tmpfs", on_ram },
        { "xfs", on_device },
        { "zfs", on_zfs },
};

static const FileSystemType *find_type(const Mount *m) {
        for (size_t i = 0; i < ELEMENTSOF(types); i++)
                if (streq(types[i].name, m->type))
                        return &types[i];
        return NULL;
}

/* State of a path resolution. `done` contains no symbolic links, and is "" for the root. */
typedef struct Walk {
        char done[PATH_MAX], rest[PATH_MAX];
        unsigned n_links;
        const Mount *mount; /* of `done` */
        struct stat st;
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
static int take_link(const StorageSearch *s, Walk *w) {
        char target[PATH_MAX];
        size_t n, n_rest = strlen(w->rest);
        int r;

        if (++w->n_links > LINKS_MAX)
                return -ELOOP;
        r = search_link(s, target, "%s", w->done + 1);
        if (r < 0)
                return r;
        n = strlen(target);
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

static int walk_lstat(const StorageSearch *s, Walk *w) {
        _cleanup_free_ char *path = NULL;

        if (asprintf(&path, "%s%s", s->root, w->done[0] ? w->done : "/") < 0) {
                path = NULL;
                return -ENOMEM;
        }
        return lstat(path, &w->st) < 0 ? -errno : 0;
}

/* The sandbox has its own /dev, without disks, so names in /dev are looked up in sysfs. */
static bool is_device_name(const Walk *w) {
        return streq(w->mount->point, "/dev") && strncmp(w->done, "/dev/", 5) == 0;
}

/* Returns 1 with the resolved path in *w, 0 if `done` and `rest` name a device in /dev, or a negative errno. */
static int resolve_path(const StorageSearch *s, Walk *w) {
        int r;

        for (;;) {
                w->mount = mounts_find(&s->mounts, w->done[0] ? w->done : "/");
                if (!w->mount)
                        return -EBADMSG;
                if (is_device_name(w))
                        return 0;
                if (find_type(w->mount)) {
                        r = walk_lstat(s, w);
                        if (r == 0 && S_ISLNK(w->st.st_mode)) {
                                r = take_link(s, w);
                                if (r == 0)
                                        continue;
                        }
                        if (r < 0)
                                return r;
                } else if (strncmp(w->rest + strspn(w->rest, "/"), "..", 2) == 0)
                        /* `done` may be a link, with an unknown parent */
                        return 1;
                /* On a file system that we do not access, a component may be a symbolic link. It is treated as part of
                 * that file system. A mount point is never a link. */
                r = take_name(w);
                if (r <= 0)
                        return r < 0 ? r : 1;
        }
}

static bool is_local(StorageSearch *s, const Walk *w) {
        const FileSystemType *type = find_type(w->mount);
        bool was_mounted = s->is_mounted, local;
        char number[32];

        if (!type)
                return search_fail_shared(s, w->mount->type, NULL);
        if (S_ISBLK(w->st.st_mode)) {
                (void) snprintf(number, sizeof(number), "%u:%u", major(w->st.st_rdev), minor(w->st.st_rdev));
                /* a device, whatever file system its node is on */
                return search_device_number(s, number);
        }
        if (!S_ISREG(w->st.st_mode) && !S_ISDIR(w->st.st_mode))
                return search_fail(s, "is neither a file nor a disk");
        s->is_mounted = true;
        local = type->is_local(s, w->mount);
        s->is_mounted = was_mounted;
        return local;
}

static bool is_named_local(StorageSearch *s, const Walk *w) {
        char name[PATH_MAX];

        if (snprintf(name, sizeof(name), "%s%s", w->done + 5, w->rest) >= (int) sizeof(name))
                return search_fail_errno(s, -ENAMETOOLONG);
        return search_device_name(s, name);
}

bool search_path(StorageSearch *s, const char *path) {
        _cleanup_free_ Walk *w = NULL;
        bool local;
        int r;

        if (path[0] != '/')
                return search_fail(s, "has no path on this host, and other hosts may reach it");
        if (strlen(path) >= sizeof(w->rest))
                return search_fail_errno(s, -ENAMETOOLONG);
        if (s->depth >= SEARCH_DEPTH_MAX)
                return search_fail(s, "is on too many storage layers");
        w = calloc(1, sizeof(*w));
        if (!w)
                return search_fail_errno(s, -ENOMEM);
        memcpy(w->rest, path, strlen(path));
        s->is_path_local = search_path;
        r = resolve_path(s, w);
        if (r < 0)
                return search_fail_errno(s, r);
        s->depth++;
        local = r > 0 ? is_local(s, w) : is_named_local(s, w);
        s->depth--;
        s->is_inaccessible = false;
        return local;
}
