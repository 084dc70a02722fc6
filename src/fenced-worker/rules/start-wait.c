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

static bool is_slow(const Waiting *w) {
        return w->now_usec >= w->wait.began_usec + SLOW_START_USEC;
}

static WaitStep step_into(Waiting *w, WaitStepKind kind, WaitStage next) {
        w->wait.stage = next;
        w->wait.has_failed = false;
        return (WaitStep){ kind, w->wait };
}

static WaitStep look_again(Waiting *w) {
        WaitStep step = step_into(w, WAIT_STEP_PAUSE, WAIT_STAGE_WATCHING);

        step.pause_usec = is_slow(w) ? PENDING_SLOW_POLL_USEC : PENDING_POLL_USEC;
        return step;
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

static bool keeps_permit(Waiting *w, bool has_requester) {
        const StartProgress report = pending_report(w->e);
        const WaitFacts facts = { w->now_usec - w->held->id, has_requester,
                pending_libvirt_is_starting(w->e) };

        return start_keeps_permit(&report, &facts);
}

/* For a start that has been dropped, cancelled or given up. The wait ends only when no launch can follow. Otherwise:
 * 1. The hook admits an attempt, a moment before the permit ends. Or no hook is active, and libvirt is slow.
 * 2. The request ends, and it or the next one reports the guest as off.
 * 3. The administrator starts the guest on another host, and libvirt launches it here.
 * libvirt goes on with the attempt of a starter that has died, so a lease counts even if nobody holds it. */
static bool may_launch(Waiting *w) {
        PendingEvaluation *e = w->e;

        assert(w->wait.refused_usec != 0);
        if (w->held->permit != PERMIT_KILL || !pending_lease(e).exists || pending_has_qemu(e))
                return false;
        bool is_stoppable = pending_hook_is_active(e);
        if (pending_is_attempted(e) && !(is_stoppable && pending_has_record(e)))
                return e->facts->left_usec > 0;
        return w->now_usec <
               (is_stoppable ? w->wait.refused_usec : w->held->permit_end_usec) + START_LAUNCH_USEC;
}

static WaitStep end_after_launch(Waiting *w, StartEnd end, WaitReason reason) {
        w->wait.refused_usec = w->wait.refused_usec ?: w->now_usec;
        if (may_launch(w))
                return look_again(w);
        /* The next starter cannot know that libvirt has gone on with the attempt of one that died. */
        if (w->held->permit == PERMIT_KILL && pending_report(w->e).stage == START_STAGE_DROPPED &&
                pending_lease(w->e).exists && pending_has_qemu(w->e))
                return end_wait(START_END_RUNNING, WAIT_REASON_REPORT);
        return w->wait.has_given_up ? end_wait(START_END_HELD, w->wait.reason) : end_wait(end, reason);
}

/* If the permit cannot be ended early, the request lasts as long as the permit. Otherwise:
 * 1. The request ends, and releases the domain's lock.
 * 2. A reboot request reports the guest as off.
 * 3. libvirt launches the guest under the permit. */
static WaitStep note_given_up(Waiting *w) {
        if (w->wait.has_failed)
                return look_again(w);
        assert(w->held->permit == PERMIT_KILL);
        w->wait.has_given_up = true;
        w->wait.refused_usec = w->now_usec;
        return look_again(w);
}

static WaitStep give_up_start(Waiting *w, WaitReason reason) {
        w->wait.reason = reason;
        if (start_permit_was_ended(w->held, w->now_usec))
                return note_given_up(w);
        return end_permit(w, WAIT_STAGE_GIVING_UP);
}

static WaitStep wait_or_leave(Waiting *w) {
        bool is_under_kill = w->held->permit == PERMIT_KILL;
        bool waits_long = start_cause_class(pending_report(w->e).cause) != START_WAITS_BRIEFLY &&
                          (!is_under_kill || w->wait.is_for_on);

        if (pending_is_attempted(w->e) && w->e->facts->left_usec > 0)
                w->wait.until_usec = start_wait_after_attempt(w->wait.until_usec, w->now_usec);
        else if (waits_long || w->now_usec >= w->wait.until_usec)
                return is_under_kill ? give_up_start(w, WAIT_REASON_REPORT)
                                     : end_wait(START_END_HELD, WAIT_REASON_REPORT);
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

/* The hook has admitted the attempt just before it was given up, so the guest will probably run. */
static bool awaits_result(Waiting *w) {
        return pending_report(w->e).stage == START_STAGE_ATTEMPTING && pending_has_qemu(w->e) &&
               (pending_is_attempted(w->e) ? w->e->facts->left_usec > 0 : w->now_usec < w->wait.until_usec);
}

/* A start that has its QEMU can no longer be given up. */
static WaitStep watch_permit(Waiting *w) {
        PendingEvaluation *e = w->e;

        assert(w->held->permit == PERMIT_KILL);
        if (w->wait.holds_reply) {
                w->wait.launched_attempt = launched_attempt(w);
                if (w->wait.launched_attempt == 0)
                        w->wait.unlaunched_usec = w->now_usec;
                else if (is_slow(w) && w->now_usec >= w->wait.unlaunched_usec + SLOW_LAUNCH_USEC)
                        return end_permit(w, WAIT_STAGE_RELEASING);
        }
        if (w->wait.has_given_up)
                return may_launch(w) || awaits_result(w) ? look_again(w)
                                                         : end_wait(START_END_HELD, w->wait.reason);
        Audience audience = pending_audience(e);
        /* The agent repeats a reboot with the next executor, and expects the restart. It does not repeat an on request. */
        bool is_deserted = w->wait.is_for_on ? audience != AUDIENCE_WAITS : audience == AUDIENCE_HAS_LEFT;
        /* An on request that came too late has had no permit, and the service says so. */
        bool has_expired = w->held->permit_end_usec != 0 && start_permit_was_ended(w->held, w->now_usec);
        bool is_wanted = w->wait.is_for_on ? !is_deserted && !has_expired
                                           : !w->wait.holds_reply || keeps_permit(w, !is_deserted);

        if (!is_wanted && !pending_has_qemu(e))
                return give_up_start(w, is_deserted ? WAIT_REASON_NO_REQUESTER : WAIT_REASON_REPORT);
        return wait_or_leave(w);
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
                return end_after_launch(w, START_END_DROPPED, WAIT_REASON_REPORT);
        /* Another client has started it first. */
        if (!has_record && report.stage != START_STAGE_ATTEMPTING && pending_has_later_instance(e))
                return end_wait(START_END_RUNNING, WAIT_REASON_REPORT);
        if (!has_record)
                return end_after_launch(w, START_END_DROPPED, WAIT_REASON_CANCELLED);
        return w->held->permit == PERMIT_KILL ? watch_permit(w) : wait_or_leave(w);
}

WaitStep start_wait_decide(PendingEvaluation *e, const HeldStart *held, StartWait wait) {
        Waiting w = { e, held, wait, e->facts->now_usec };

        assert(held->kind != HELD_NONE && (held->permit == PERMIT_KILL || !wait.holds_reply));
        switch (wait.stage) {
        case WAIT_STAGE_RELEASING:
                return release_reply(&w);
        case WAIT_STAGE_GIVING_UP:
                return note_given_up(&w);
        default:
                return watch_start(&w);
        }
}
