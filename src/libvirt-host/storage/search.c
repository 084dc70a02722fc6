/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "storage/search.h"
#include "basic/file-io.h"

#include <stdarg.h>
#include <stdio.h>

int search_begin(const char *root, StorageSearch *ret) {
        StorageSearch s = { .root = root };
        int r = mounts_read(root, &s.mounts);

        if (r < 0)
                return r;
        *ret = s;
        return 0;
}

void search_end(StorageSearch *s) {
        mounts_done(&s->mounts);
}

bool search_fail(StorageSearch *s, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        if (vsnprintf(s->why, sizeof(s->why), format, ap) < 0)
                s->why[0] = '\0';
        va_end(ap);
        s->is_inaccessible = s->is_undecided = false;
        return false;
}

bool search_fail_shared(StorageSearch *s, const char *what, const char *kind) {
        return search_fail(s, "is on %.24s%s%.16s%s, which other hosts may reach", what, kind ? " (" : "",
                kind ? kind : "", kind ? ")" : "");
}

/* A logical volume or a partition on such a disk is as local as an image on that file system. */
static bool holds_root(const StorageSearch *s, const char *disk) {
        StorageSearch root = *s;

        root.wanted_disk = disk;
        return s->is_root_local && s->is_root_local(&root) && root.has_wanted_disk;
}

bool search_ambiguous(StorageSearch *s, const char *what, const char *kind) {
        if (s->wanted_disk) {
                s->has_wanted_disk = s->has_wanted_disk || streq(what, s->wanted_disk);
                return true;
        }
        return s->is_mounted || holds_root(s, what) || search_fail_shared(s, what, kind);
}

bool search_fail_undecided(StorageSearch *s, const char *why) {
        (void) search_fail(s, "%s", why);
        s->is_undecided = true;
        return false;
}

bool search_fail_errno(StorageSearch *s, int error) {
        if (error == -ENOENT || error == -ENOTDIR)
                (void) search_fail(s, "does not exist, or is hidden from fence-virt");
        else
                (void) search_fail(s, "cannot be examined: %s", strerror(-error));
        s->is_inaccessible = s->is_undecided = true;
        return false;
}

_printf_(3, 0) static int host_path(
        const StorageSearch *s, char ret[static PATH_MAX], const char *format, va_list ap) {
        int n = snprintf(ret, PATH_MAX, "%s/", s->root), k;

        if (n < 0 || n >= PATH_MAX)
                return -ENAMETOOLONG;
        k = vsnprintf(ret + n, (size_t) (PATH_MAX - n), format, ap);
        return k < 0 || k >= PATH_MAX - n ? -ENAMETOOLONG : 0;
}

int search_read(const StorageSearch *s, char **ret, const char *format, ...) {
        _cleanup_close_ int fd = -1;
        char path[PATH_MAX];
        va_list ap;
        int r;

        va_start(ap, format);
        r = host_path(s, path, format, ap);
        va_end(ap);
        if (r < 0)
                return r;
        fd = open_readonly(AT_FDCWD, path, 0);
        ssize_t n = fd < 0 ? fd : read_all_alloc(fd, SEARCH_TEXT_MAX, ret);
        if (n > 0 && (*ret)[n - 1] == '\n')
                (*ret)[n - 1] = '\0';
        return n < 0 ? (int) n : 0;
}

int search_link(const StorageSearch *s, char ret[static PATH_MAX], const char *format, ...) {
        char path[PATH_MAX];
        va_list ap;
        ssize_t n;
        int r;

        va_start(ap, format);
        r = host_path(s, path, format, ap);
        va_end(ap);
        if (r < 0)
                return r;
        n = readlink(path, ret, PATH_MAX);
        if (n < 0)
                return -errno;
        if (n == PATH_MAX)
                return -ENAMETOOLONG;
        ret[n] = '\0';
        return 0;
}

static int is_name(const struct dirent *entry) {
        return !streq(entry->d_name, ".") && !streq(entry->d_name, "..");
}

int search_names(const StorageSearch *s, DirectoryEntries *ret, const char *format, ...) {
        char path[PATH_MAX];
        DirectoryEntries names = {};
        va_list ap;
        int r;

        va_start(ap, format);
        r = host_path(s, path, format, ap);
        va_end(ap);
        if (r < 0)
                return r;
        names.n = scandir(path, &names.list, is_name, alphasort);
        if (names.n < 0)
                return -errno;
        *ret = names;
        return 0;
}

void names_done(DirectoryEntries *n) {
        for (int i = 0; i < n->n; i++)
                free(n->list[i]);
        free(n->list);
        *n = (DirectoryEntries){};
}
