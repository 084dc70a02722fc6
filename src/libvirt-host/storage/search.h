/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Internal interface of shared-storage detection. filesystems.c and block-devices.c call each other, because a file
 * system is on devices and a loop device is backed by a file. Whatever cannot be fully resolved counts as shared. */

#include "disks/locations.h"

#include <dirent.h>
#include <limits.h>

enum {
        SEARCH_WHY_SIZE = 88,
        SEARCH_DEPTH_MAX = 24, /* stacked files and devices */
        SEARCH_DEVICES_MAX = 4096, /* examined for one domain */
        SEARCH_TEXT_MAX = 4 << 20, /* size of a procfs, sysfs or udev file */
};

typedef struct StorageSearch {
        const char *root; /* as in StorageHost */
        Mounts mounts;
        const Locations *locations; /* NULL: there are no exports, and all paths are resolved here */
        bool skips_qemu_conf; /* it need not have been read */
        /* Set by search_path(), for the block devices: the check of a loop device's file, and of the root file system */
        bool (*is_backing_file_local)(struct StorageSearch *s, const char *path);
        bool (*is_root_local)(struct StorageSearch *s);
        /* While the disks of the root file system are searched: the one that is looked for, and whether it was among them */
        const char *wanted_disk;
        bool has_wanted_disk;
        unsigned depth;
        unsigned n_devices;
        /* The search passed through a locally mounted single-host file system, so the disks below it count as local
         * unless they are known to be shared. */
        bool is_mounted;
        bool may_be_absent; /* a disk that does not exist is judged by where it would be */
        bool was_absent; /* that has happened */
        bool is_undecided; /* the last failure is no sign of shared storage: something is absent or unreadable */
        bool is_inaccessible; /* the last path could not be resolved */
        /* reason for the last failure, to follow a disk's name: "is on nfs4, which other hosts may reach" */
        char why[SEARCH_WHY_SIZE];
} StorageSearch;

/* Reads the mount table. 0 or negative errno. */
int search_begin(const char *root, StorageSearch *ret);
void search_end(StorageSearch *s);

/* Each sets `why` and returns false. */
bool search_fail(StorageSearch *s, const char *format, ...) _printf_(2, 3);
bool search_fail_shared(StorageSearch *s, const char *what, const char *kind); /* kind: may be NULL */
bool search_fail_undecided(StorageSearch *s, const char *why);
bool search_fail_errno(StorageSearch *s, int error);

/* For a device that may be local or shared. Returns true if its file system is mounted here, or if it holds this host's root file
 * system. */
bool search_ambiguous(StorageSearch *s, const char *what, const char *kind);

/* Access to the host's files. Paths have no leading slash. */

/* Reads a whole file as a string, without the trailing newline. 0 or negative errno. */
int search_read(const StorageSearch *s, char **ret, const char *format, ...) _printf_(3, 4);
/* Reads a symbolic link. 0 or negative errno. */
int search_link(const StorageSearch *s, char ret[static PATH_MAX], const char *format, ...) _printf_(3, 4);

typedef struct DirectoryEntries {
        struct dirent **list;
        int n;
} DirectoryEntries;

/* Lists a directory, sorted and without "." and "..". 0 or negative errno. */
int search_names(const StorageSearch *s, DirectoryEntries *ret, const char *format, ...) _printf_(3, 4);
void names_done(DirectoryEntries *n);

#define _cleanup_names_ _cleanup_(names_done)

/* exported.c */

/* False if this host shares a directory that contains the file, under any of its paths. path: resolved, and on this mount. */
bool search_exports(StorageSearch *s, const Mount *mount, const char *path);
/* False if shared storage should be mounted over the file, but is not. */
bool search_mount_points(StorageSearch *s, const Mount *mount, const char *path);

/* filesystems.c */

bool search_path(StorageSearch *s, const char *path);

/* block-devices.c */

/* For a path in /dev. */
bool names_usb_disk(const char *path);

/* A device by its number, "8:1". */
bool search_device_number(StorageSearch *s, const char *number);
/* A device by any of its names in /dev: "sda", "mapper/vg-web", "disk/by-id/...". */
bool search_device_name(StorageSearch *s, const char *name);
/* All devices of a btrfs, given any of them. */
bool search_btrfs(StorageSearch *s, const char *source);
/* All devices that a ZFS pool may use. */
bool search_zfs(StorageSearch *s);
