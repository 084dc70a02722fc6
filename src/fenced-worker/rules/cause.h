/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Why a rule has come to its result. cause.c has the text of each. */

#include "basic/base.h"

typedef enum Cause {
        CAUSE_NONE = 0,

        /* The lookup */
        CAUSE_LIBVIRT_ERROR,
        CAUSE_AMBIGUOUS,
        CAUSE_UUID_AS_NAME,
        CAUSE_UNDEFINED,
        CAUSE_STATE_UNKNOWN,
        CAUSE_NO_PROOF_METHOD,

        /* This host */
        CAUSE_RUNNING,
        CAUSE_NO_QEMU,
        CAUSE_CLEANUP,
        CAUSE_LEFTOVER,
        CAUSE_EXITING,
        CAUSE_PROCESSES_UNKNOWN,
        CAUSE_WRITES_PENDING,
        CAUSE_WRITES_UNKNOWN,
        CAUSE_SAVED,
        CAUSE_OPERATION,
        CAUSE_OWN_KILL,

        /* Other hosts */
        CAUSE_MIGRATED,
        CAUSE_DEPARTED,
        CAUSE_UNWATCHED_MIGRATION,
        CAUSE_LOG_UNKNOWN,
        CAUSE_OUTSIDE,
        CAUSE_SHARED,
        CAUSE_KILLED_SHARED,

        /* Migrations */
        CAUSE_STARTING,
        CAUSE_ARRIVING,
        CAUSE_JOB_UNKNOWN,
        CAUSE_JOB_ENDED,
        CAUSE_LEAVING,
        CAUSE_POST_COPY,
        CAUSE_INTERRUPTED,

        /* The kill */
        CAUSE_NO_GRANT,
        CAUSE_DESTROY_FAILED,
        CAUSE_NOT_EXITED,
        CAUSE_NO_STOP_EVENT,
        CAUSE_LEFT,
        CAUSE_MAY_HAVE_LEFT,
        CAUSE_NOT_RULED_OUT,
        CAUSE_SIGNAL_UNPROVEN,
        CAUSE_SPLIT_BRAIN,
        CAUSE_IMAGE_REMAINS,
        CAUSE_FENCE_NOT_NOTED,

        /* The prediction */
        CAUSE_WOULD_SPLIT,
        CAUSE_WOULD_ARRIVE,
        CAUSE_WOULD_BE_LATE,
        CAUSE_QEMU_NOT_ASKED,
        CAUSE_QEMU_SILENT,

        /* From here on, libvirt does not answer and is needed. */
        CAUSE_NO_LIBVIRT,
        CAUSE_NOT_QUIET,
        CAUSE_MAY_BE_STARTING,
        CAUSE_LIBVIRT_BUSY,
        CAUSE_HOOK_MISSES_START,
        CAUSE_PROCESS_IN_DOUBT,
        CAUSE_UNIDENTIFIED,
        CAUSE_CANNOT_SIGNAL,
        CAUSE_SIGNAL_REFUSED,
        CAUSE_EXIT_UNPROVEN,
        CAUSE_HAS_IMAGE,
        CAUSE_MAY_HAVE_IMAGE,
        CAUSE_HOOK_MISSES_IMAGE,
        _CAUSE_MAX,
} Cause;

static inline bool cause_needs_libvirt(Cause cause) {
        return cause >= CAUSE_NO_LIBVIRT;
}

/* What the texts can refer to. No string is NULL. */
typedef struct CauseDetails {
        const char *uri, *target, *name, *uuid;
        const char *name_in_command;
        const char *error; /* of the last source or action that has failed */
        const char *storage; /* why it is not local */
        const char *disks; /* those whose writes are not known to have ended, or "" */
        const char *activity;
        int pid; /* of the last process that was found */
        bool may_be_absent; /* AllowAbsent= has the domain */
} CauseDetails;

enum { CAUSE_TEXT_SIZE = 1024, CAUSE_DISKS_SIZE = 112 };

/* True if its text has CauseDetails.disks, should there be any. */
[[nodiscard]] bool cause_names_disks(Cause cause);

/* A sentence without its period. If the cause needs libvirt and there are no such disks, a clause about the domain. */
void cause_describe(Cause cause, const CauseDetails *details, char ret[static CAUSE_TEXT_SIZE]);

/* For traces, such as "not-quiet". */
const char *cause_to_string(Cause cause);
