/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Where a domain's disks and this host's exported directories and mount points are, with all links resolved. fenced-change collects that for a worker, which
 * can neither read qemu.conf nor see every path. The paths come from files that only root can write, never from the worker. */

#include "disks/path-walk.h"
#include "qemu/qemu-conf.h"

#define FSTAB_PATH "/etc/fstab"

enum { LOCATIONS_SIZE_MAX = 4 << 20 };

/* These values are part of CHANGE_LOCATE_DISKS. */
typedef enum LocationKind : uint32_t {
        LOCATION_DISK = 1, /* key: a path in the definition, or that of a volume */
        LOCATION_VOLUME =
                2, /* key: "POOL/VOLUME". Its path is not resolved, but the key of a LOCATION_DISK */
        LOCATION_EXPORT = 3, /* key: the file that lists the directory */
        LOCATION_EXPORT_TREE = 4, /* the same, with the file systems that are mounted below it */
        LOCATION_UNREAD = 5, /* key: such a file, which could not be read */
        LOCATION_LIVE = 6, /* key: the XML of the running instance, reduced to what concerns its disks */
        LOCATION_STORED = 7, /* key: the same of the stored definition */
        LOCATION_MOUNT_POINT =
                8, /* of a file system that may be remote. key: the file or unit that lists it */
        /* Follows a LOCATION_MOUNT_POINT that matters only if this is shared: the path of a device, or of a directory to bind */
        LOCATION_MOUNT_SOURCE = 9,
} LocationKind;

typedef struct Location {
        LocationKind kind;
        int32_t error; /* 0 or a negative errno */
        uint64_t type, device; /* as in ResolvedPath */
        const char *key, *path;
} Location;

/* A sequence of records: the fields before `key`, and then the two strings with their NULs. */
typedef struct Locations {
        char *data; /* owned */
        size_t size;
} Locations;

void locations_done(Locations *locations);

/* root: as in path_resolve(). name: of a domain of qemu:///system, or "" for the exports and mount points alone. Returns 0 or a negative errno. */
int locations_collect(const char *root, const char *name, Locations *ret);

/* Reads the record at *offset, which begins as 0. False at the end, or at a truncated record. */
bool locations_next(const Locations *locations, size_t *offset, Location *ret);

/* True if the data consists of whole records. */
bool locations_are_complete(const Locations *locations);

bool locations_find(const Locations *locations, LocationKind kind, const char *key, Location *ret);
