/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "disks/mounts.h"

#include "basic/file-io.h"

#include <limits.h>
#include <stdio.h>
#include <sys/sysmacros.h>

enum { MOUNTINFO_MAX = 4 << 20 };

static bool parse_id(const char *text, int *ret) {
        char *end;
        long n;

        errno = 0;
        n = strtol(text, &end, 10);
        if (errno != 0 || end == text || *end || n < 0 || n > INT_MAX)
                return false;
        *ret = (int) n;
        return true;
}

static bool is_octal(const char *p) {
        return p[0] >= '0' && p[0] <= '3' && p[1] >= '0' && p[1] <= '7' && p[2] >= '0' && p[2] <= '7';
}

char *unescape_octal(char *field) {
        char *to = field;

        for (const char *from = field; *from;)
                if (from[0] == '\\' && is_octal(from + 1)) {
                        *to++ = (char) ((from[1] - '0') << 6 | (from[2] - '0') << 3 | (from[3] - '0'));
                        from += 4;
                } else
                        *to++ = *from++;
        *to = '\0';
        return field;
}

/* 28 1 8:1 / /srv rw,relatime shared:1 - ext4 /dev/sda1 rw: the "-" may come later. */
static bool parse_line(char *line, Mount *ret) {
        enum { ID, PARENT, DEVICE, ROOT, POINT, OPTIONS, N_FIXED };
        char *fixed[N_FIXED], *field, *type, *source;

        for (size_t i = 0; i < N_FIXED; i++) {
                fixed[i] = strsep(&line, " ");
                if (!fixed[i])
                        return false;
        }
        do
                field = strsep(&line, " ");
        while (field && !streq(field, "-"));
        type = strsep(&line, " ");
        source = strsep(&line, " ");
        if (!type || !source || !line || !parse_id(fixed[ID], &ret->id) ||
                !parse_id(fixed[PARENT], &ret->parent))
                return false;
        ret->device = fixed[DEVICE];
        ret->root = unescape_octal(fixed[ROOT]);
        ret->point = unescape_octal(fixed[POINT]);
        ret->type = unescape_octal(type);
        ret->source = unescape_octal(source);
        ret->options = unescape_octal(line);
        return true;
}

/* The root is the mount whose parent is not in the table. */
static const Mount *find_root(const Mounts *m) {
        for (size_t i = 0; i < m->n; i++) {
                bool is_child = false;

                if (!streq(m->list[i].point, "/"))
                        continue;
                for (size_t j = 0; j < m->n && !is_child; j++)
                        is_child = m->list[j].id == m->list[i].parent;
                if (!is_child)
                        return &m->list[i];
        }
        return NULL;
}

int mounts_parse(char *text, Mounts *ret) {
        _cleanup_free_ Mount *list = NULL;
        char *rest = text, *line;
        size_t n_lines = 1, n = 0;

        for (const char *p = text; *p; p++)
                n_lines += *p == '\n';
        list = calloc(n_lines, sizeof(*list));
        if (!list)
                return -ENOMEM;
        while ((line = strsep(&rest, "\n")))
                if (*line && !parse_line(line, &list[n++]))
                        return -EBADMSG;
        *ret = (Mounts){ .text = text, .list = TAKE(list, NULL), .n = n };
        ret->root = find_root(ret);
        return 0;
}

int mounts_read_of(const char *root, pid_t pid, Mounts *ret) {
        _cleanup_free_ char *text = NULL;
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s/proc/%d/mountinfo", root, (int) pid);
        ssize_t n = read_file_alloc(AT_FDCWD, path, MOUNTINFO_MAX, &text);
        int r = n < 0 ? (int) n : mounts_parse(text, ret);
        if (r >= 0)
                (void) TAKE(text, NULL);
        return r;
}

int mounts_read(const char *root, Mounts *ret) {
        return mounts_read_of(root, 1, ret);
}

static const Mount *find_child(const Mounts *m, const Mount *parent, const char *point, size_t n) {
        for (size_t i = 0; i < m->n; i++) {
                const Mount *c = &m->list[i];

                if (c->parent == parent->id && c != parent && strncmp(c->point, point, n) == 0 &&
                        c->point[n] == '\0')
                        return c;
        }
        return NULL;
}

/* Walks the path as the kernel does, descending at each directory into whatever is mounted there on the current mount.
 * Overmounted file systems are therefore never reached. */
const Mount *mounts_find(const Mounts *m, const char *path) {
        const Mount *on = m->root, *child;
        size_t depth = 0;

        for (size_t n = 1; on; n++) {
                if (n == 1 || path[n] == '/' || path[n] == '\0')
                        /* the limit breaks a cycle of mounts, which the kernel never reports */
                        while (depth++ < m->n + strlen(path) && (child = find_child(m, on, path, n)))
                                on = child;
                if (path[n] == '\0')
                        break;
        }
        return on;
}

bool mount_is_single_host(const Mount *m) {
        static const char *const types[] = { "btrfs", "ext2", "ext3", "ext4", "f2fs", "jfs", "overlay",
                "ramfs", "tmpfs", "xfs", "zfs" };

        for (size_t i = 0; i < ELEMENTSOF(types); i++)
                if (streq(types[i], m->type))
                        return true;
        return false;
}

dev_t mount_device(const Mount *m) {
        unsigned major = 0, minor = 0;

        return sscanf(m->device, "%u:%u", &major, &minor) == 2 ? makedev(major, minor) : 0;
}

void mounts_done(Mounts *m) {
        free(m->text);
        free(m->list);
        *m = (Mounts){};
}
