/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The rules of a kill: from the request, the progress, the facts and the time to the next step. No I/O. The caller executes the step, sets
 * Facts.outcome, calls facts_forget(), and decides again, until the step is final. Resuming the kill of a lost worker is the same loop. */

#include "ipc/worker-protocol.h"
#include "rules/cause.h"
#include "rules/facts.h"
#include "worker/intent-log.h"

/* The executor kills a worker without a grant at the deadline, so a reply comes this much earlier. */
#define KILL_REPLY_MARGIN_USEC (200 * USEC_PER_MSEC)

typedef struct KillRequest {
        bool is_exclusive; /* see FenceRequest.exclusive for off */
        uint64_t deadline_usec; /* of the job before the grant (CLOCK_MONOTONIC) */
        uint64_t requester_deadline_usec; /* 0 if unknown */
} KillRequest;

typedef enum KillStage {
        /* The kill has begun, and the target has yet to be ended. The intent log stores these two. */
        KILL_ORDERED = 0, /* only libvirt can order the exit against a migration */
        KILL_QUIET = 1, /* the exit alone may be the proof */

        KILL_EXAMINING, /* nothing has been changed */
        /* The step of that name has been executed. */
        KILL_AFTER_BEGIN,
        KILL_AFTER_QUIET_BEGIN,
        KILL_AFTER_ABORT,
        KILL_AFTER_DESTROY,
        KILL_AFTER_AWAIT_STOP,
        KILL_AFTER_SIGNAL,

        /* The guest is off, and must not resume from a managed save image. */
        KILL_NOTING, /* without asking libvirt, which may be cleaning up */
        KILL_AFTER_NOTE,
        KILL_CLEARING, /* through libvirt */
        KILL_AFTER_GRANT,
        KILL_AFTER_SET_ASIDE,
        KILL_CONFIRMING, /* that it has not been restored meanwhile; libvirt had no image */
        KILL_CONFIRMING_REMOVAL, /* the same, but it had one */
        _KILL_STAGE_MAX,
} KillStage;

/* Why the end of the target does not prove that the guest is off. The intent log stores it. */
typedef enum Doubt {
        DOUBT_NONE = 0,
        DOUBT_UNDECIDED = 1, /* it was paused, so it could leave without an event, and its job was unknown */
        DOUBT_SPLIT_BRAIN = 2, /* a migration has failed after all memory was sent */
        _DOUBT_MAX,
} Doubt;

/* Where the memory of the target came from. The intent log stores it. */
typedef enum Origin {
        ORIGIN_UNKNOWN = 0,
        ORIGIN_BOOT = 1,
        ORIGIN_INCOMING = 2, /* a migration or an image */
        _ORIGIN_MAX,
} Origin;

typedef enum Abort {
        ABORT_NONE = 0,
        ABORT_ACCEPTED, /* libvirt also accepts one that comes too late */
        ABORT_EARLY, /* of the migration at `log_mark`, which has not sent all memory */
        ABORT_STUCK,
        _ABORT_MAX,
} Abort;

typedef enum Finding {
        FINDING_NONE = 0,
        FINDING_TERMINATED, /* it was running, and its termination was observed */
        FINDING_ALREADY_OFF,
        FINDING_ALREADY_FENCED, /* the same, and an earlier kill of ours is the only evidence */
        FINDING_SUPERSEDED, /* it was off, and an instance that was started after the request is left alone */
        _FINDING_MAX,
} Finding;

typedef enum Proof {
        PROOF_NONE = 0,
        PROOF_PIDFD,
        PROOF_SIGNAL,
        PROOF_STATE,
        PROOF_NO_PROCESS,
        _PROOF_MAX
} Proof;

/* Fields of one byte hold the enum of the same name. */
typedef struct KillProgress {
        uint8_t stage;
        uint8_t doubt;
        uint8_t origin;
        uint8_t abort;
        uint8_t condition; /* the last one of the target, until its image has been dealt with */
        uint8_t finding; /* it counts only with STEP_SUCCEED */
        uint8_t proof;
        uint64_t
                log_mark; /* before the last abort, or before the destroy of a domain that was not running */
        uint64_t settling_usec; /* since when it has waited for a migration or a job; 0: it has not */
} KillProgress;

typedef enum StepKind {
        /* Final */
        STEP_FAIL = 0,
        STEP_FAIL_ELSEWHERE, /* the guest may run on another host */
        STEP_FAIL_UNDEFINED,
        STEP_SUCCEED,
        /* Final unless the caller can reach libvirt again. A kill that has begun then remains unfinished. */
        STEP_NEED_LIBVIRT,

        STEP_WAIT, /* for an event, or briefly */
        STEP_AWAIT_STOP, /* for libvirt to return from the destroy, and then for its stop event */
        /* The same. libvirt may emit no event for a domain that was still starting. */
        STEP_AWAIT_STOP_BRIEFLY,
        STEP_GRANT,
        STEP_BEGIN, /* gets the grant, makes the emulator of the PID file the target, and records the intent */

        /* These need the grant. */
        STEP_ABORT,
        STEP_DESTROY,
        STEP_DESTROY_QUIET, /* ends at the exit if the domain stays quiet, and is given up if libvirt hangs */
        STEP_SIGNAL,
        STEP_SET_ASIDE, /* the managed save image; also notes the fence */
        STEP_RECORD_END, /* overrides what the hook and the log say about a migration of the target */

        STEP_NOTE_FENCE, /* keeps the hook from restoring any image that the domain has now */
        _STEP_KIND_MAX,
} StepKind;

typedef struct KillStep {
        StepKind kind;
        Cause cause; /* of a failure or a wait */
        KillProgress progress; /* for the next decision */
        uint64_t answer_deadline_usec; /* STEP_ABORT: until when to wait for libvirt; 0: within the budget */
} KillStep;

static inline bool step_needs_grant(StepKind kind) {
        return kind >= STEP_ABORT && kind <= STEP_RECORD_END;
}

#define KILL_PROGRESS_INITIAL ((KillProgress){ .stage = KILL_EXAMINING })

/* The caller stores the progress before each step that changes the target. */
StoredProgress kill_progress_store(const KillProgress *progress);
KillProgress kill_progress_resume(StoredProgress stored);

/* now_usec: CLOCK_MONOTONIC. */
[[nodiscard]] KillStep kill_decide(
        Evaluation *e, const KillRequest *request, KillProgress progress, uint64_t now_usec);

/* Why a migration, or a write of an earlier instance, would make an off request fail now, or CAUSE_NONE. */
[[nodiscard]] Cause kill_predict(Evaluation *e);

/* Whether the other hosts may have an instance after a kill that has ended with this progress. age_usec: of the target; 0 if unknown. */
WorkerMigration kill_migration(const KillProgress *progress, uint64_t age_usec);

/* For FENCE_PROOF. */
const char *proof_to_string(Proof proof);

/* How long after the exit of QEMU a reply waits for libvirt to clean up. */
#define CLEANUP_WAIT_USEC (5 * USEC_PER_SEC)

/* Until when a successful reply waits for libvirt's clean-up (CLOCK_BOOTTIME), or 0. last: the domain's last operation. */
uint64_t kill_reply_time(const FenceRequest *request, const IntentRecord *last);
