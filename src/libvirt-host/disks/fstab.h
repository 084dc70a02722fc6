/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses the entries that say what should be mounted where. What is malformed is skipped. */

#include "basic/base.h"

typedef enum MountOrigin {
        ORIGIN_UNKNOWN = 0, /* may be shared; the mount table tells once it is mounted */
        ORIGIN_REMOTE, /* a network or cluster file system */
        ORIGIN_DEVICE, /* source: its path in /dev */
        ORIGIN_BIND, /* source: a directory */
} MountOrigin;

/* Not called for what cannot be shared, such as swap or tmpfs, nor for the root file system, which is always mounted. */
typedef void MountPointHandler(const char *point, MountOrigin origin, const char *source, void *userdata);

/* A line of fstab(5), or the same of a mount unit. A missing field is "". */
typedef struct FstabEntry {
        const char *source, *point, *type, *options;
} FstabEntry;

void fstab_take_entry(const FstabEntry *entry, MountPointHandler *each, void *userdata);
/* Modifies the text. */
void fstab_parse(char *text, MountPointHandler *each, void *userdata);
