/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What libvirt's hook saw of a domain last. The hook writes as root, and workers read. Each fact is
 * a file named after the domain's UUID. Its text is for people, except for the time of an end:
 *
 *   state/UUID        the domain may run on another host. Stays until it is started afresh here
 *   state/moved/UUID  that was so before. The other host may still have a copy of its disks
 *   run/torn/UUID     it also runs here, and should not
 *   run/ended/UUID    its last run here ended, and the hook has worked ever since */

#include "base.h"

typedef struct MarkerPaths {
        const char *state, *run; /* directories */
        const char *script; /* what libvirt runs for each domain */
} MarkerPaths;

extern const MarkerPaths marker_paths; /* those of names.h */

typedef enum MigrationState {
        MIGRATION_UNKNOWN = 0,
        MIGRATION_OTHER_HOST, /* it went to another host, or never arrived from one; may run there */
        MIGRATION_SPLIT_BRAIN, /* the same, and it runs here, too. Means LEFT once it has ended here */
        MIGRATION_STOPPED_HERE, /* it ended here, and did not leave */
} MigrationState;

/* Ask this about domains that do not run here. About a domain that does, only TORN is reliable:
 * after a migration to this host it is LEFT until it ends.
 *
 * *ret_usec: when its last run here ended (CLOCK_BOOTTIME). 0: not known, for instance after a boot
 * or a failure of the hook. Always known with ENDED. */
MigrationState migration_state_read(const MarkerPaths *p, const char *uuid, uint64_t *ret_usec);

/* Was the domain ever on another host, or on its way? Then that host may start it from its copy of the disks,
 * even if the disks are on no shared storage. */
bool migration_state_has_migrated(const MarkerPaths *p, const char *uuid);

/* Identifies the file that says LEFT: a later file has another stamp. -ENOENT: no such file. */
enum { MARKER_STAMP_SIZE = 80 };
int migration_marker_stamp(const MarkerPaths *p, const char *uuid, char ret[static MARKER_STAMP_SIZE]);

typedef enum MigrationMarker {
        MARKER_OTHER_HOST = 1 << 0,
        MARKER_SPLIT_BRAIN = 1 << 1,
        MARKER_STOPPED = 1 << 2,
        MARKER_DURABLE = 1 << 3, /* with MARKER_OTHER_HOST: on disk when this returns */
        MARKER_MIGRATED = 1 << 4, /* what becomes of MARKER_OTHER_HOST when it is forgotten */
} MigrationMarker;

/* For the hook, whose umask must let others read. text: one line; not used with MARKER_STOPPED. */
int migration_marker_write(const MarkerPaths *p, const char *uuid, MigrationMarker marker, const char *text);
int migration_marker_remove(const MarkerPaths *p, const char *uuid, MigrationMarker markers);
