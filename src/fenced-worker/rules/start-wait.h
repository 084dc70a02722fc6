/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* How long a request waits for the start that it has recorded. Its reply follows the end of the wait, and so do those of the requests
 * that wait for the domain's lock. Under PERMIT_KILL, whoever learns of the kill may start the guest on another host, so no launch may
 * follow that end. */

#include "rules/start-facts.h"

typedef enum StartEnd {
        START_END_DROPPED = 0,
        START_END_HELD,
        START_END_RUNNING,
} StartEnd;

typedef enum WaitReason {
        WAIT_REASON_REPORT = 0, /* that of the last report */
        WAIT_REASON_CANCELLED,
        WAIT_REASON_NO_REQUESTER,
} WaitReason;

typedef enum WaitStage {
        WAIT_STAGE_WATCHING = 0,
        WAIT_STAGE_RELEASING, /* after WAIT_STEP_END_PERMIT, for a QEMU that hangs */
        WAIT_STAGE_GIVING_UP, /* after WAIT_STEP_END_PERMIT, for a start without a QEMU */
} WaitStage;

typedef struct StartWait {
        WaitStage stage;
        WaitReason reason; /* why it gives up the start */
        bool has_given_up;
        bool is_for_on;
        bool holds_reply; /* the executor reports no success in the worker's place */
        bool has_failed; /* the caller sets this: the last step could not change the record */
        unsigned launched_attempt; /* WAIT_STAGE_RELEASING */
        uint64_t began_usec;
        uint64_t unlaunched_usec; /* when no attempt had a QEMU for the last time */
        uint64_t refused_usec; /* since when the hook is known to refuse the start, or 0 */
        uint64_t until_usec;
} StartWait;

typedef enum WaitStepKind {
        WAIT_STEP_PAUSE = 0,
        WAIT_STEP_END_PERMIT, /* in the record. The hook then refuses the start */
        WAIT_STEP_RELEASE_REPLY, /* the executor may report the kill */
        WAIT_STEP_END,
} WaitStepKind;

typedef struct WaitStep {
        WaitStepKind kind;
        StartWait wait; /* for the next decision */
        uint64_t pause_usec;
        StartEnd end;
        WaitReason reason; /* of an end other than START_END_RUNNING */
} WaitStep;

/* until_usec: when the wait ends, unless libvirt is starting the domain then. */
[[nodiscard]] StartWait start_wait_begin(
        const HeldStart *held, bool is_for_on, uint64_t now_usec, uint64_t until_usec);
/* `held` is the record as the request has added it. */
[[nodiscard]] WaitStep start_wait_decide(PendingEvaluation *e, const HeldStart *held, StartWait wait);

/* The end of a wait in which an attempt was just seen. Another attempt may follow one that has failed, for example with a new libvirt
 * daemon. */
uint64_t start_wait_after_attempt(uint64_t until_usec, uint64_t now_usec);
