/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The state machine that decides an off, reboot, on or status request. No I/O: pipeline.c executes its steps, and so does the simulator.
 * Each function takes the result of the current step and returns the next one.
 *
 *   LOCATE --> OPERATE --> VERIFY --> PROVE --> REPLY_OFF      any step can lead to RETRY or a failure
 *      |          `--> REPLY_RESULT     ^
 *      `-------- not running -----------'                                                                    */

#include "backends/resolve.h"

typedef enum Step {
        STEP_LOCATE = 0, /* look up the target on all backends; then decision_located() */
        STEP_RETRY, /* the same at retry_usec */
        STEP_VERIFY, /* the same by UUID, because another instance may exist */
        STEP_OPERATE, /* execute `action` on the backend `index`; then decision_operated() or decision_blocked() */
        STEP_PROVE, /* prove that the domain runs on no host (absence.h); then decision_proven() or decision_blocked() */
        STEP_REPLY_RESULT, /* of the operation */
        STEP_REPLY_STATUS, /* of the lookup */
        STEP_REPLY_OFF,
        STEP_FAIL_NOT_FOUND,
        STEP_FAIL_UNREACHABLE, /* the backend `index` must answer */
        STEP_FAIL_AMBIGUOUS,
        STEP_FAIL_BLOCKED, /* the proof or the start lock failed */
} Step;

/* Which unresponsive backends a lookup waits for, as long as they may return or be fenced. */
typedef enum LookupWait { WAIT_IF_NEEDED = 0, WAIT_FOR_ALL, WAIT_FOR_NONE } LookupWait;

typedef enum StartLock {
        START_LOCK_NONE = 0,
        START_LOCK_LIVE_HOSTS, /* on every host that is not down */
        START_LOCK_ALL_HOSTS,
} StartLock;

typedef struct Located {
        ResolveOutcome outcome;
        const Lookup *lookups; /* with `listed` from the inventory */
        size_t n, index; /* index: as from resolve_decide() */
        bool known; /* if not found: it was transient, or belongs to a host that is down */
        bool has_namesake; /* the name of the target means another UUID, too */
} Located;

typedef struct Decision {
        /* Set by the caller */
        Action action; /* reboot becomes off if another instance may exist */
        bool has_peers, may_move; /* may_move: there are several backends */
        uint64_t deadline_usec, jitter_usec;

        /* The current step and its arguments */
        Step step;
        LookupWait wait;
        size_t index;
        StartLock lock;
        bool discards; /* the operation only removes a managed save image */
        uint64_t retry_usec;
        uint32_t blocking_node; /* the lost host that alone keeps an off or reboot waiting, or 0 */

        uint64_t first_retry_usec;
        bool was_running,
                was_unknown; /* by the last lookup. A stopped domain is unknown while any unidentified QEMU exits */
        bool killed;
        bool has_other_image; /* another host could restore memory that is older than the running instance */
        bool needs_proof; /* the termination of one instance is not enough */
} Decision;

[[nodiscard]] Step decision_located(Decision *d, const Located *located, uint64_t now_usec);
[[nodiscard]] Step decision_operated(Decision *d, const WorkerEvent *result, uint64_t now_usec);
/* Replaces the steps up to the operation, if an earlier attempt of the same request has terminated an instance. is_final:
 * see CompletedRequest. */
[[nodiscard]] Step decision_repeated(Decision *d, bool is_final);
[[nodiscard]] Step decision_proven(Decision *d);
[[nodiscard]] Step decision_blocked(Decision *d, uint64_t now_usec);

/* The lock that a reboot takes on the owning host between termination and start. power: POWER_OFF if only that host has the disks. */
StartLock decision_restart_lock(bool is_shared, bool listed_elsewhere);
