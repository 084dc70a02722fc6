/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Shared-storage detection: determines whether another host can access a domain's own disks. Those are the disk that it boots from,
 * and the writable disks that are not shareable. */

#include "disks/locations.h"

typedef struct StorageHost {
        /* "" for this host; in tests, a directory with a fake proc, sys, run and disk images */
        const char *root;
        /* The path of a volume in a libvirt storage pool, owned by the caller. NULL: not found. */
        char *(*find_volume)(const char *pool, const char *volume, void *userdata);
        void *userdata;
        /* From fenced-change. NULL: the exports and paths are read with the caller's privileges, and qemu.conf only if they suffice. */
        const Locations *locations;
        /* For a caller that judges many domains in one go. NULL: the table is read. */
        const Mounts *mounts;
        /* The XML is the stored definition. Only matters if the locations lack that. */
        bool is_stored;
        /* Another host may run a copy of the domain. A further shareable disk then counts too, since both would write to it. */
        bool may_have_copy;
} StorageHost;

enum { STORAGE_WHY_SIZE = 160 };

/* Returns true if the domain writes to a disk of its own, and all its own disks are accessible from this host only. The
 * domain may still have been migrated together with its disks. `xml` is one of its definitions; those in the
 * locations must be local too. Whatever cannot be determined counts as shared.
 *
 * Otherwise ret_why is a clause for an error message, in printable UTF-8: "its disk vda (/srv/vm/web1.qcow2) is on
 * nfs4, which other hosts may reach".
 *
 * Reads the mount table, /sys and the udev database. Needs no /dev. Never accesses a file system
 * that may be remote, so an unresponsive server cannot block it. */
[[nodiscard]] bool storage_is_local(
        const char *xml, const StorageHost *host, char ret_why[static STORAGE_WHY_SIZE]);

typedef enum StorageVerdict {
        STORAGE_UNDECIDED = 0, /* a disk is absent, or something cannot be read */
        STORAGE_SHARED,
        STORAGE_LOCAL,
} StorageVerdict;

/* The same, for a caller that has earlier evidence. */
[[nodiscard]] StorageVerdict storage_judge(
        const char *xml, const StorageHost *host, char ret_why[static STORAGE_WHY_SIZE]);
