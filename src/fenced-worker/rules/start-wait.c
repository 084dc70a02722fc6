/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "rules/start-wait.h"

#include "ipc/worker-protocol.h"

#include <assert.h>

/* An ordinary start has ended, or has failed and can be repeated, within this time of the launch. */
#define SLOW_LAUNCH_USEC (2 * USEC_PER_SEC)

typedef struct Waiting {
        PendingEvaluation *e;
        const HeldStart *held;
        StartWait wait;
        uint64_t now_usec;
} Waiting;

uint64_t start_wait_after_attempt(uint64_t until_usec, uint64_t now_usec) {
        return now_usec + SLOW_START_USEC > until_usec ? now_usec + SLOW_START_USEC : until_usec;
}

StartWait start_wait_begin(const HeldStart *held, bool is_for_on, uint64_t now_usec, uint64_t until_usec) {
        return (StartWait){ .is_for_on = is_for_on,
                .holds_reply = held->permit == PERMIT_KILL && !is_for_on,
                .began_usec = now_usec,
                .unlaunched_usec = now_usec,
                .until_usec = until_usec };
}

static bool waits_out_permit(const Waiting *w) {
        return w->held->permit == PERMIT_KILL && !w->wait.is_for_on;
}

static bool is_slow(const Waiting *w) {
        return w->now_usec >= w->wait.began_usec + SLOW_START_USEC;
}

static WaitStep step_into(Waiting *w, WaitStepKind kind, WaitStage next) {
        w->wait.stage = next;
        w->wait.has_failed = false;
        return (WaitStep){ kind, w->wait };
}

static WaitStep pause_for(Waiting *w, uint64_t usec, WaitStage next) {
        WaitStep step = step_into(w, WAIT_STEP_PAUSE, next);

        step.pause_usec = usec;
        return step;
}

static WaitStep look_again(Waiting *w) {
        return pause_for(w, is_slow(w) ? PENDING_SLOW_POLL_USEC : PENDING_POLL_USEC, WAIT_STAGE_WATCHING);
}

static WaitStep end_wait(StartEnd end, WaitReason reason) {
        return (WaitStep){ WAIT_STEP_END, .end = end, .reason = reason };
}

static WaitStep end_permit(Waiting *w, WaitStage next) {
        assert(w->held->permit == PERMIT_KILL);
        return step_into(w, WAIT_STEP_END_PERMIT, next);
}

/* The number of the attempt in progress if that has a QEMU, otherwise 0. */
static unsigned launched_attempt(Waiting *w) {
        unsigned number = pending_report(w->e).n_attempts;

        return pending_is_attempted(w->e) && pending_has_qemu(w->e) ? number : 0;
}

static bool keeps_permit(Waiting *w) {
        const StartProgress report = pending_report(w->e);
        WaitFacts facts = { w->now_usec - w->held->id };

        facts.has_requester = pending_audience(w->e) != AUDIENCE_HAS_LEFT;
        facts.libvirt_is_starting = pending_libvirt_is_starting(w->e);
        facts.is_unstoppable = pending_is_attempted(w->e) && !pending_hook_is_active(w->e);
        return start_keeps_permit(&report, &facts);
}

/* If the record cannot be removed, the request lasts as long as the permit. Otherwise:
 * 1. The request ends, and releases the domain's lock.
 * 2. A reboot request reports the guest as off.
 * 3. libvirt launches the guest under the permit. */
static WaitStep leave_start(Waiting *w, WaitReason reason) {
        if (w->held->permit != PERMIT_KILL || start_permit_was_ended(w->held, w->now_usec))
                return end_wait(START_END_HELD, reason);
        w->wait.reason = reason;
        return step_into(w, WAIT_STEP_REMOVE_RECORD, WAIT_STAGE_LEAVING);
}

static WaitStep wait_or_leave(Waiting *w) {
        bool waits_long =
                start_cause_class(pending_report(w->e).cause) != START_WAITS_BRIEFLY && !waits_out_permit(w);

        if (pending_is_attempted(w->e) && w->e->facts->left_usec > 0)
                w->wait.until_usec = start_wait_after_attempt(w->wait.until_usec, w->now_usec);
        else if (waits_long || w->now_usec >= w->wait.until_usec)
                return leave_start(w, WAIT_REASON_REPORT);
        return look_again(w);
}

/* A QEMU that hangs before its guest runs, as on dead storage, must not hold up the reply. The permit ends first, and the same attempt
 * must have its QEMU after that. Otherwise:
 * 1. The attempt fails, and the next one passes the hook.
 * 2. The executor replies, and the administrator finds no QEMU.
 * 3. He starts the guest on another host, and libvirt launches it here. */
static WaitStep release_reply(Waiting *w) {
        assert(w->wait.holds_reply && w->wait.launched_attempt > 0);
        if (w->wait.has_failed || launched_attempt(w) != w->wait.launched_attempt)
                return wait_or_leave(w);
        w->wait.holds_reply = false;
        return step_into(w, WAIT_STEP_RELEASE_REPLY, WAIT_STAGE_WATCHING);
}

static WaitStep end_given_up(Waiting *w) {
        return end_wait(START_END_HELD,
                pending_audience(w->e) == AUDIENCE_HAS_LEFT ? WAIT_REASON_NO_REQUESTER : WAIT_REASON_REPORT);
}

/* The hook refuses an attempt in progress from now on, unless it has just admitted that. The service drops the start. */
static WaitStep give_up_start(Waiting *w) {
        if (w->wait.has_failed)
                return wait_or_leave(w);
        return pending_is_attempted(w->e) ? pause_for(w, START_LAUNCH_USEC, WAIT_STAGE_GIVEN_UP)
                                          : end_given_up(w);
}

/* The record is read before the report, since the service reports before it removes the record. In the other order:
 * 1. The report shows an attempt.
 * 2. That succeeds, and the service removes the record.
 * 3. The start is taken for cancelled, although the guest runs. */
static WaitStep watch_start(Waiting *w) {
        PendingEvaluation *e = w->e;
        bool has_record = pending_has_record(e);
        const StartProgress report = pending_report(e);

        if (report.stage == START_STAGE_DONE)
                return end_wait(START_END_RUNNING, WAIT_REASON_REPORT);
        if (report.stage == START_STAGE_DROPPED)
                return end_wait(START_END_DROPPED, WAIT_REASON_REPORT);
        /* Another client has started it first. */
        if (!has_record && report.stage != START_STAGE_ATTEMPTING && pending_has_later_instance(e))
                return end_wait(START_END_RUNNING, WAIT_REASON_REPORT);
        /* The hook may have admitted an attempt before the record was removed. */
        if (!has_record && !(waits_out_permit(w) && pending_is_attempted(e) && !pending_has_qemu(e)))
                return end_wait(START_END_DROPPED, WAIT_REASON_CANCELLED);
        if (w->wait.holds_reply) {
                w->wait.launched_attempt = launched_attempt(w);
                if (w->wait.launched_attempt == 0)
                        w->wait.unlaunched_usec = w->now_usec;
                else if (has_record && is_slow(w) &&
                         w->now_usec >= w->wait.unlaunched_usec + SLOW_LAUNCH_USEC)
                        return end_permit(w, WAIT_STAGE_RELEASING);
                if (has_record && !keeps_permit(w) && !pending_has_qemu(e))
                        return end_permit(w, WAIT_STAGE_GIVING_UP);
        }
        if (w->wait.is_for_on && w->held->permit == PERMIT_KILL && pending_audience(e) != AUDIENCE_WAITS &&
                !pending_has_qemu(e))
                return leave_start(w, WAIT_REASON_NO_REQUESTER);
        return wait_or_leave(w);
}

WaitStep start_wait_decide(PendingEvaluation *e, const HeldStart *held, StartWait wait) {
        Waiting w = { e, held, wait, e->facts->now_usec };

        assert(held->kind != HELD_NONE && (held->permit == PERMIT_KILL || !wait.holds_reply));
        switch (wait.stage) {
        case WAIT_STAGE_RELEASING:
                return release_reply(&w);
        case WAIT_STAGE_GIVING_UP:
                return give_up_start(&w);
        case WAIT_STAGE_GIVEN_UP:
                return end_given_up(&w);
        case WAIT_STAGE_LEAVING:
                return wait.has_failed ? look_again(&w) : end_wait(START_END_HELD, wait.reason);
        default:
                return watch_start(&w);
        }
}
