/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Compares what the workers do and reply with the true state. */

#include "world.h"

/* As the manual promises for the reply to a reboot. */
#define REPORT_USEC (10 * SEC)
/* For one whose QEMU hangs: from the kill, and from the launch. */
#define HUNG_REPLY_USEC  (6 * SEC)
#define HUNG_LAUNCH_USEC (3 * SEC)

typedef enum WaitTruth {
        WAIT_HAS_RECORD = BIT(0),
        WAIT_HAS_QEMU = BIT(1),
        WAIT_IS_ATTEMPTED = BIT(2),
        WAIT_HAS_REQUESTER = BIT(3),
        WAIT_IS_AT_WORK = BIT(4),
        WAIT_WAS_REFUSED = BIT(5),
        WAIT_HAS_FAILED = BIT(6),
        WAIT_CAN_WRITE = BIT(7),
        WAIT_HAS_PERMIT = BIT(8),
} WaitTruth;

static bool executes(const Host *h) {
        return h->phase >= PHASE_STARTED_BEFORE && h->phase <= PHASE_RUNNING;
}

void note_guest(World *w) {
        for (const Host *h = w->hosts; h < w->hosts + w->n_hosts; h++)
                if (executes(h))
                        return;
        if (!w->runs_outside)
                w->off_usec = world_now(w);
}

void note_wait_round(Operation *r) {
        r->worker.ever = 0;
        r->worker.always = ~0U;
}

void note_wait_truths(Operation *r) {
        const Host *h = r->host;
        bool waits_for_hook = h->report.id == h->record.id && h->report.cause == START_CAUSE_HOOK_RUNS;
        bool is_dropped = h->report.id == h->record.id && h->report.stage == START_STAGE_DROPPED;
        const bool holds[] = { h->record.kind != HELD_NONE, has_qemu(h), h->lease.is_held,
                r->has_lost_executor || lasts(h, r->waits_until), h->lease.is_held || waits_for_hook,
                h->wish.first_refused_usec != 0, h->wish.first_failed_usec != 0, can_write(h),
                !is_dropped && host_clock(h) < h->record.permit_end_usec };
        unsigned truths = 0;

        for (unsigned i = 0; i < ELEMENTSOF(holds); i++)
                truths |= holds[i] ? BIT(i) : 0;
        r->worker.ever |= truths;
        r->worker.always &= truths;
}

void note_permit_end(Host *h) {
        if (h->wish.reply_usec > world_now(h->world))
                h->wish.reply_usec = world_now(h->world);
        if (h->world->has_hook && h->phase == PHASE_START_AFTER && h->call.is_under_kill)
                h->call.expiry_usec = host_clock(h) + 1;
}

/* For a reboot under PERMIT_KILL that goes on waiting. */
static void check_pause(Operation *r) {
        Host *h = r->host;
        const Worker *k = &r->worker;
        bool is_at_work = k->ever & WAIT_IS_AT_WORK && !(k->always & WAIT_WAS_REFUSED);

        if (k->wait.stage != WAIT_STAGE_WATCHING || !(k->always & WAIT_HAS_RECORD) ||
                !(k->always & WAIT_CAN_WRITE) || r->is_answered || r->reply_timer == 0)
                return;
        if (k->always & WAIT_HAS_QEMU && k->always & WAIT_IS_ATTEMPTED && is_starting(h) && !k->is_resumed &&
                !lasts(h, h->launched_usec + HUNG_LAUNCH_USEC) &&
                !lasts(h, h->killed_usec + HUNG_REPLY_USEC) && !lasts(h, h->unwritable_until + SEC) &&
                r->reply_timer > world_now(h->world) + MSEC)
                violate(h, VIOLATION_LATE_REPLY, "QEMU hangs, and the kill is not reported");
        if (k->ever & WAIT_HAS_QEMU || !(k->always & WAIT_HAS_PERMIT))
                return;
        if (!(k->ever & WAIT_HAS_REQUESTER))
                violate(h, VIOLATION_SECOND_INSTANCE, "the permit has outlasted its requester");
        if (!is_at_work && !lasts(h, h->killed_usec + REPORT_USEC))
                violate(h, VIOLATION_LATE_REPLY,
                        "libvirt is silent or has refused, but the kill is not reported");
}

static void check_give_up(Operation *r) {
        Host *h = r->host;
        const Worker *k = &r->worker;
        bool is_at_work = k->always & WAIT_IS_AT_WORK && !(k->ever & WAIT_HAS_FAILED);

        if (k->always & WAIT_HAS_REQUESTER &&
                (is_at_work || lasts(h, h->killed_usec + REPORT_USEC - 2 * SEC)))
                violate(h, VIOLATION_LOST_RESTART,
                        "the request is open, and libvirt may still start the guest");
}

void check_wait_step(Operation *r) {
        Host *h = r->host;
        const Worker *k = &r->worker;
        bool is_restart = h->intent.action == ACTION_REBOOT;
        bool is_orphan = h->lease.exists && k->facts.report.stage == START_STAGE_DROPPED;

        if (k->step.kind == WAIT_STEP_END && k->step.end == START_END_RUNNING &&
                h->launched_usec < k->held.accepted_usec && !has_qemu(h))
                violate(h, VIOLATION_FALSE_CAUSE, "the guest is reported as started, but has not run");
        if (k->held.permit != PERMIT_KILL)
                return;
        if (k->step.kind == WAIT_STEP_END && k->step.end != START_END_RUNNING && !h->wish.was_cancelled &&
                k->always & WAIT_HAS_QEMU && (k->always & WAIT_IS_ATTEMPTED || is_orphan) &&
                is_starting(h) && h->call.record_id == k->held.id)
                violate(h, VIOLATION_FALSE_CAUSE,
                        "the guest is reported as not started, but libvirt has launched it");
        if (!is_restart && h->world->has_hook && k->step.kind == WAIT_STEP_PAUSE &&
                !k->step.wait.has_given_up && k->wait.stage == WAIT_STAGE_WATCHING &&
                k->facts.report.stage != START_STAGE_DROPPED && k->always & WAIT_HAS_RECORD &&
                !(k->ever & WAIT_HAS_QEMU) && k->held.permit_end_usec != 0 &&
                host_clock(h) > k->held.permit_end_usec + SEC)
                violate(h, VIOLATION_LATE_REPLY,
                        "an on request waits for a start that the hook will refuse");
        if (is_restart && k->step.kind == WAIT_STEP_PAUSE && k->step.wait.stage == WAIT_STAGE_WATCHING)
                check_pause(r);
        if (is_restart && k->step.kind == WAIT_STEP_END_PERMIT &&
                k->step.wait.stage == WAIT_STAGE_GIVING_UP && host_clock(h) < k->held.permit_end_usec)
                check_give_up(r);
}

void check_meeting(Operation *r, MeetStep step) {
        const Worker *k = &r->worker;

        if (step == MEET_PROCEED && k->always & WAIT_IS_ATTEMPTED && k->meeting.has_libvirt &&
                !k->meeting.is_unfinished)
                violate(r->host, VIOLATION_LOCKED_LOOKUP,
                        "a request asks libvirt about a domain that it is starting");
}

/* For a reboot that has just recorded its restart. */
void check_reply_time(Operation *r, uint64_t delay_usec) {
        Host *h = r->host;

        if (h->record.permit == PERMIT_NONE || needs_open_request(h->world))
                return;
        if (r->is_of_pacemaker && delay_usec > 0)
                violate(h, VIOLATION_LATE_REPLY, "Pacemaker waits for a restart that may be held");
        if (!r->is_of_pacemaker && delay_usec == 0)
                violate(h, VIOLATION_FALSE_CAUSE, "a status right after this reply would say \"off\"");
}

void check_fenced(Operation *r) {
        Host *h = r->host;
        World *w = h->world;

        note_guest(w);
        if (r->key == r->number && w->off_usec < r->received_usec &&
                h->intent.killed_usec < r->received_usec)
                violate(h, VIOLATION_FALSE_FENCED, "the guest has run all the time since the request");
}
