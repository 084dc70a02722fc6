/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Interprets a domain's log (/var/log/libvirt/qemu/NAME.log). No I/O. libvirt does not document it; tests/lab/migration-state checks these
 * assumptions against the installed version. */

#include "basic/base.h"
#include "protocol/wire.h"

typedef enum LogStop {
        LOG_STOP_NONE = 0, /* it runs, or the host has lost power */
        /* Destroyed or crashed. libvirt says so even if the guest continues on the destination of a migration. */
        LOG_STOP_KILLED,
        LOG_STOP_FAILED,
        LOG_STOP_SHUTDOWN, /* by the guest */
        LOG_STOP_SAVED,
        LOG_STOP_MIGRATED,
} LogStop;

/* What the log says about the last instance. Times are CLOCK_REALTIME: 0 without such a line, UINT64_MAX if it has no valid time. */
typedef struct LogInstance {
        bool is_read; /* otherwise all is unknown */
        bool is_incoming; /* its memory was to come from a migration or an image */
        bool follows_save; /* the instance before it had the same UUID, and was saved */
        LogStop stop;
        uint64_t start_usec; /* 0 also if that line has been rotated away */
        uint64_t stop_usec;
        /* When its last outgoing migration began. The log does not show whether that was aborted. */
        uint64_t migration_usec;
        char uuid[WIRE_UUID_SIZE + 1]; /* or "". A log belongs to a name, and outlasts its domain */
} LogInstance;

/* The tail of the log is sufficient. */
LogInstance log_last_instance(const char *log, size_t size);
/* The same, but skips the boots that have failed, since the guest is still where it was before them. */
LogInstance log_last_guest(const char *log, size_t size);

/* True if this libvirt daemon has terminated the last QEMU, and then taken that for a crash. It does so when it attributes the exit of the
 * previous QEMU to this one. A destroy is logged with another reason, and after a guest's panic the signal follows the reason. */
[[nodiscard]] bool log_shows_mistaken_kill(const char *log, size_t size, pid_t daemon);
[[nodiscard]] bool log_shows_destroy(const char *log, size_t size);

/* How the guest may have left this host. The values are sent to workers. */
typedef enum LogEnd : uint8_t {
        LOG_END_UNKNOWN = 0,
        LOG_END_HERE = 1,
        LOG_END_ARRIVAL = 2, /* it may have been the destination of a migration that failed */
        LOG_END_MIGRATION = 3, /* it was killed after an outgoing migration had begun */
        LOG_END_DEPARTED = 4,
        _LOG_END_MAX,
} LogEnd;

/* aborted_usec: the beginning of a migration that is known to have left the guest here, or 0. */
[[nodiscard]] LogEnd log_end(const LogInstance *instance, uint64_t aborted_usec);

/* For log_last_guest() of a domain that is shut off: a time after which it has not run here, and at which it ran if it ever did. 0 if unknown. */
uint64_t log_stopped_since(const LogInstance *instance, uint64_t boot_usec, uint64_t now_usec);

/* Identifies the last start or outgoing migration. Whoever knows where the guest is after it can record that under this number. */
uint64_t log_mark(const LogInstance *instance);

/* For libvirt's error about a failed start, which ends with what QEMU has logged: true if QEMU has exited without an error of its own. That
 * is all that libvirt shows of a "virsh destroy" during a start. */
[[nodiscard]] bool start_error_shows_kill(const char *error);
