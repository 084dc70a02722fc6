/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Follows the symbolic links of a path. File systems that may be remote are recognized from the mount table and not accessed, because that
 * would hang if their server is down. */

#include "disks/mounts.h"

#include <limits.h>
#include <sys/types.h>

typedef enum WalkMode {
        WALK_ALL_LOCAL = 0,
        /* Leaves out a local file system that is mounted below a remote one, since the kernel may ask the server for the way there */
        WALK_UNTIL_REMOTE,
} WalkMode;

typedef struct ResolvedPath {
        char path[PATH_MAX];
        mode_t type; /* of S_IFMT; 0 if the file was not accessed */
        dev_t device; /* with S_IFBLK */
} ResolvedPath;

/* root: "" for this host; in tests, a directory with the files of another. Returns 0 or a negative errno. Even then, ret->path is the path
 * as far as it was resolved, followed by the rest, or "". */
int path_resolve(const char *root, const Mounts *mounts, const char *path, WalkMode mode, ResolvedPath *ret);

/* A sandbox has its own /dev, without disks, so such a path is not resolved any further. */
bool path_names_device(const Mount *mount, const char *path);
