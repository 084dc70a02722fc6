/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses mountinfo and finds the mount that contains a path, without accessing any file system. libmount's parser is
 * unsuitable: it calls realpath(), resolves /dev/root through sysfs and blkid, and accepts out-of-range mount IDs. */

#include "basic/base.h"

#include <sys/types.h>

typedef struct Mount {
        int id, parent;
        /* "8:1"; "0:42" when the file system is on no block device, or on several */
        const char *device;
        const char *root; /* the directory of the file system that is mounted */
        const char *point;
        const char *type;
        const char *source;
        const char *options; /* of the file system */
} Mount;

typedef struct Mounts {
        char *text; /* owned, like `list`; holds all strings of the mounts */
        Mount *list;
        size_t n;
        const Mount *root; /* or NULL */
} Mounts;

/* Decodes \ooo in place, as which the kernel and exportfs write whitespace and backslashes. Returns the field. */
char *unescape_octal(char *field);

/* Parses the text of /proc/PID/mountinfo in place. Takes ownership of `text` on success. */
int mounts_parse(char *text, Mounts *ret);

/* Reads PID 1's table, since a sandbox has other mounts. root: as in path_resolve(). */
int mounts_read(const char *root, Mounts *ret);
int mounts_read_of(const char *root, pid_t pid, Mounts *ret);

/* The path must be absolute, without symbolic links, ".." or repeated slashes. NULL if the table has no root. */
const Mount *mounts_find(const Mounts *m, const char *path);

/* True for a file system that only one host can mount, and that needs no server or daemon. No other may be accessed. */
bool mount_is_single_host(const Mount *m);

dev_t mount_device(const Mount *m);

void mounts_done(Mounts *m);
