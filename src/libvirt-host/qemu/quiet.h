/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The rules that say from libvirt's files whether a domain is quiet: whether the exit of its QEMU proves by itself that the guest has
 * ended. No I/O; activity.h reads the files.
 *
 * libvirt goes on when it cannot write a file, so neither the status in /run nor the log in /var is believed alone. These rules assume that
 * the two are not both stale. */

#include "qemu/domain-log.h"
#include "qemu/domain-status.h"
#include "qemu/migration-state.h"

typedef enum Presence : uint8_t { PRESENCE_UNKNOWN = 0, PRESENCE_NO, PRESENCE_YES, _PRESENCE_MAX } Presence;

typedef struct DomainFiles {
        Presence has_status;
        DomainStatus status;
        uint64_t status_usec; /* when it was written (CLOCK_REALTIME); 0 if that is in the future */
        bool has_space; /* libvirt could write the status now */
        LogInstance log;
        bool is_split; /* MIGRATION_SPLIT_BRAIN */
        Presence has_marker; /* MARKER_OTHER_HOST */
        char marker_stamp[MARKER_STAMP_SIZE];
} DomainFiles;

[[nodiscard]] Activity files_activity(const DomainFiles *files);

/* after: read after the exit of QEMU. True if that instance was quiet before, and nothing has begun since. */
[[nodiscard]] bool files_stayed_quiet(const DomainFiles *before, const DomainFiles *after);

/* The values are sent to workers. */
typedef enum StatusJob : uint8_t {
        STATUS_JOB_UNKNOWN = 0,
        STATUS_JOB_UNCONFIRMED = 1, /* the status has no migration, but the log does not rule one out */
        STATUS_JOB_OTHER = 2, /* or none */
        STATUS_JOB_SNAPSHOT = 3,
        STATUS_JOB_IN = 4,
        STATUS_JOB_OUT = 5,
        STATUS_JOB_SENT = 6, /* an outgoing migration has sent all memory */
        _STATUS_JOB_MAX,
} StatusJob;

[[nodiscard]] StatusJob files_job(const DomainFiles *files);
