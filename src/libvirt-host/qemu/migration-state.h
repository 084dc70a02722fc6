/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Markers for the last lifecycle event that libvirt's hook saw of a domain. The hook writes them as root, and workers
 * read them. Each is a file named after the UUID. Its contents are informational, except for the stop time:
 *
 *   DIR_HOOK_STATE   the domain may be running on another host. Stays until it is booted here
 *   DIR_MIGRATED     that was the case earlier. The other host may still have a copy of its disks
 *   DIR_DEPARTED     it has left for another host, and the executor has not seen it on a peer yet
 *   DIR_SPLIT_BRAIN  split brain: it is also running here
 *   DIR_STOPPED      its last instance here has stopped, and the hook has been in place ever since */

#include "state/directories.h"

typedef enum MigrationState : uint8_t {
        MIGRATION_UNKNOWN = 0,
        MIGRATION_OTHER_HOST, /* it migrated out, or never finished migrating in; may be running there */
        MIGRATION_SPLIT_BRAIN, /* the same, and it is running here too. Means OTHER_HOST once stopped here */
        MIGRATION_STOPPED_HERE, /* it stopped here, and did not migrate */
} MigrationState;

/* Meant for domains that are not running here. For a running domain only SPLIT_BRAIN is reliable: after an incoming
 * migration the state is OTHER_HOST until it stops.
 *
 * The optional *ret_usec: when its last instance here stopped (CLOCK_BOOTTIME), or 0 if unknown, for example after a host reboot or
 * a hook failure. Always known with STOPPED_HERE. */
[[nodiscard]] MigrationState migration_state_read(const char *uuid, uint64_t *ret_usec);

/* True if the domain was ever on another host, or migrating. That host may then start it from its own copy of the
 * disks, even without shared storage. Also true unless libvirt calls the hook, which would have recorded that. */
[[nodiscard]] bool migration_state_has_migrated(const char *uuid);

/* True if the domain has migrated away, and no connected host is known to have received it. */
[[nodiscard]] bool migration_state_is_unaccounted(const char *uuid);

/* Identifies the current MARKER_OTHER_HOST file: a later one has a different stamp. -ENOENT if there is none. */
enum { MARKER_STAMP_SIZE = 80 };
int migration_marker_stamp(const char *uuid, char ret[static MARKER_STAMP_SIZE]);

typedef enum MigrationMarker {
        MARKER_OTHER_HOST = 1 << 0,
        MARKER_SPLIT_BRAIN = 1 << 1,
        MARKER_STOPPED = 1 << 2,
        MARKER_DURABLE = 1 << 3, /* with MARKER_OTHER_HOST or MARKER_DEPARTED: on disk when this returns */
        MARKER_MIGRATED = 1 << 4, /* replaces MARKER_OTHER_HOST when that is removed */
        MARKER_DEPARTED = 1 << 5, /* counts only beside MARKER_OTHER_HOST */
} MigrationMarker;

/* For the hook. text: one line. Not for MARKER_STOPPED. */
int migration_marker_write(const char *uuid, MigrationMarker marker, const char *text);
/* Writes MARKER_STOPPED. script: what libvirt runs for each domain. age_usec: how long ago the domain stopped. */
int migration_marker_write_stop(const char *uuid, const char *script, uint64_t age_usec);
int migration_marker_remove(const char *uuid, MigrationMarker markers);

/* Records that a migration marker is stale. The hook cannot tell a completed outgoing migration from a domain killed
 * during one, so it marks both as possibly running on another host. A worker with proof of termination overrides the
 * marker here. Marker and record both survive a reboot. */

void stale_marker_record(const char *uuid);

/* True if the hook's current marker is the one recorded as stale. */
[[nodiscard]] bool stale_marker_is_recorded(const char *uuid);

/* Records that say what libvirt's log does not: where the guest was after the line with a log_mark(). Each holds that number.
 *
 *   DIR_WATCHED, UUID  the hook has seen that instance, so its markers apply
 *   DIR_KILLED, UUID   a worker has proven that the guest ended here
 *   DIR_ABORTED, name  fenced-change has seen that this migration left the guest here */

int log_mark_record(StateDir dir, const char *file, uint64_t mark);
/* 0 if there is none. */
uint64_t log_mark_read(StateDir dir, const char *file);
