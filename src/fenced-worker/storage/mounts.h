/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A host's mount table, and the mount that a path lies on. Never touches a file system. */

#include "base.h"

typedef struct Mount {
        int id, parent;
        /* "8:1"; "0:42" when the file system is on no block device, or on several */
        const char *device;
        const char *point;
        const char *type;
        const char *source;
        const char *options; /* of the file system */
} Mount;

typedef struct Mounts {
        char *text; /* owned, like `list`; holds all strings of the mounts */
        Mount *list;
        size_t n;
} Mounts;

/* Parses the text of /proc/PID/mountinfo. Changes `text`, and owns it on success. */
int mounts_parse(char *text, Mounts *ret);

/* The mount that a path lies on. The path is absolute, without symbolic links, ".." or doubled
 * slashes. NULL when the table has no root. */
const Mount *mounts_find(const Mounts *m, const char *path);

void mounts_done(Mounts *m);
