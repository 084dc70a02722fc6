/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fence requests, as in src/fenced-worker/jobs/power.c, permit.c and start.c. */

#include "world.h"

#define EXIT_HANDLER_USEC SEC
#define CHECKS_USEC       (2 * SEC)
#define OFF_USEC          (20 * SEC)
/* As the manual promises. */
#define REQUEST_USEC     (25 * SEC)
#define SLOW_LAUNCH_USEC (2 * SEC)
#define AFTER_OFF_USEC   (5 * SEC)

static bool is_involved(const Host *h, const Host *other) {
        return other == h || h->world->site == SITE_CONNECTED;
}

static void record_fence(Host *h) {
        World *w = h->world;

        for (Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                if (is_involved(h, other)) {
                        other->fenced_usec = world_now(w);
                        if (other->is_up)
                                other->image.fenced_usec = other->fenced_usec;
                }
}

static void kill_guest(Host *h) {
        World *w = h->world;

        /* The administrator's start would come before the reply. */
        for (const Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                if (!is_involved(h, other) && is_starting(other) && other->call.record_id == 0)
                        w->is_over = true;
        h->was_killed = h->has_kept_definition = true;
        w->fenced_usec = h->killed_usec = world_now(w);
        h->replied_usec = 0;
        h->owes_exit = w->has_old_libvirt && w->has_hook && mishap(w, 30);
        libvirt_end_qemu(h);
}

/* What is left of OperationTimeoutSec=. */
static uint64_t pick_time_left(World *w) {
        return chance(w, 60) ? 28 * SEC : between(w, MSEC, 60 * SEC);
}

/* PERMIT_NONE if the start lock is not granted. */
static HeldStart record_with_permit(Host *h, HeldKind kind, uint64_t left_usec, bool is_in_time) {
        const World *w = h->world;
        const PermitFacts facts = { w->site == SITE_CONNECTED, w->site == SITE_ONLY_HOST, !w->is_shared };
        HeldStart held = { kind, .permit = start_choose_permit(&facts), .is_transient = w->is_transient };

        if (held.permit == PERMIT_LOCK && !peers_lock(h))
                return (HeldStart){ kind, .is_transient = w->is_transient };
        held.permit_end_usec = start_permit_end(held.permit, facts.has_peers, host_clock(h),
                is_in_time ? host_clock(h) + start_request_wait(left_usec) : 0);
        return held;
}

static uint64_t latest_reply(const World *w, uint64_t left_usec) {
        return world_now(w) + (left_usec < REQUEST_USEC ? left_usec : REQUEST_USEC);
}

static void keep_open(Host *h, uint64_t left_usec) {
        World *w = h->world;

        w->open_host = h;
        w->requester_until = world_now(w) + (chance(w, 50) ? between(w, 1, REQUEST_USEC) : 2 * REQUEST_USEC);
        w->secret_until = h->wish.reply_usec = latest_reply(w, left_usec);
}

static bool needs_open_request(const World *w) {
        return w->site == SITE_UNCONNECTED && w->is_shared;
}

static void reconsider_permit(Host *h) {
        World *w = h->world;
        const StartProgress progress = h->report.id == h->record.id ? h->report : (StartProgress){};
        const WaitFacts facts = { world_now(w) - h->killed_usec, lasts(h, w->requester_until),
                h->lease.is_held, h->lease.is_held && !w->has_hook };

        if (start_keeps_permit(&progress, &facts)) {
                check_wait(h);
                return;
        }
        check_give_up(h);
        trace(h, "request: gives up the start");
        h->record.permit_end_usec = host_clock(h);
        h->wish.reply_usec = world_now(w);
        if (h->lease.exists && !w->has_hook) /* of a starter that has died */
                return;
        if (h->phase == PHASE_START_AFTER && h->call.record_id != 0)
                h->call.expiry_usec = h->lease.expiry_usec = host_clock(h) + 1;
        if (world_now(w) + START_LAUNCH_USEC < w->secret_until)
                w->secret_until = world_now(w) + START_LAUNCH_USEC;
}

void requests_reply(World *w) {
        Host *h = w->open_host;

        if (h && h->is_up && h->record.kind == HELD_RESTART && h->record.permit == PERMIT_KILL &&
                h->record.id == h->wish.id && h->record.id != h->standby_id && !has_qemu(h) &&
                host_clock(h) < h->record.permit_end_usec)
                reconsider_permit(h);
        if (h && h->record.kind == HELD_RESTART && h->record.permit == PERMIT_KILL && h->lease.is_held &&
                has_qemu(h) && is_starting(h) && !lasts(h, h->launched_usec + SLOW_LAUNCH_USEC)) {
                h->record.permit_end_usec = host_clock(h);
                w->secret_until = h->wish.reply_usec = world_now(w);
        }
        if (!h ||
                (lasts(h, w->secret_until) && h->is_up && (h->record.kind != HELD_NONE || h->lease.is_held)))
                return;
        trace(h, "request: is answered");
        w->open_host = NULL;
        /* Nothing is sent if the host or the starter is lost, and an off request has its own time. */
        if (h->report.id == h->wish.id && h->report.stage == START_STAGE_DROPPED && !h->lease.exists &&
                !w->off_host)
                w->secret_until = world_now(w);
}

void request_reboot(Host *h) {
        World *w = h->world;

        if (h->phase != PHASE_RUNNING || w->off_host || w->open_host)
                return;
        trace(h, "request: reboot");
        kill_guest(h);
        record_fence(h);
        uint64_t left_usec = pick_time_left(w);
        HeldStart held = record_with_permit(h, HELD_RESTART, left_usec, true);
        uint64_t delay_usec = held.permit == PERMIT_NONE ? CHECKS_USEC : 0;
        if (w->has_old_libvirt && chance(w, 40)) {
                /* The handler is sometimes later than the worker expects. */
                h->exit_race_until = world_now(w) + EXIT_HANDLER_USEC * (chance(w, 50) ? 2 : 1);
                delay_usec = delay_usec ?: EXIT_HANDLER_USEC;
        }
        held.not_before_usec = delay_usec > 0 ? host_clock(h) + delay_usec : 0;
        h->settled_usec = world_now(w) + delay_usec;
        if (!w->is_transient && mishap(w, 10)) {
                trace(h, "an image from before the fence is left");
                h->image.saved_usec = h->fenced_usec - 1;
                h->image_stays_until = chance(w, 50) ? fault_end(w) : 0;
        }
        record_add(h, held);
        if (needs_open_request(w))
                keep_open(h, left_usec);
}

void request_on(Host *h) {
        World *w = h->world;

        if (w->off_host || w->open_host || w->runs_outside || is_starting(h) || has_qemu(h) ||
                (h->definition != DEFINITION_STORED && !(w->is_transient && h->has_kept_definition)) ||
                (w->site == SITE_ONLY_HOST && h->index != 0) || (needs_open_request(w) && !h->was_killed) ||
                host_clock(h) < START_LOCK_USEC)
                return;
        HeldKind earlier = h->record.kind;
        uint64_t left_usec = pick_time_left(w);
        HeldStart held = record_with_permit(h,
                earlier == HELD_NONE        ? HELD_ON
                : earlier == HELD_AUTOSTART ? HELD_ONCE
                                            : earlier,
                left_usec, start_follows_off(world_now(w), h->replied_usec));
        if (held.permit == PERMIT_NONE)
                return;
        trace(h, "request: on");
        h->settled_usec = 0;
        record_add(h, held);
        if (held.kind == HELD_ON)
                h->withdraw_usec = latest_reply(w, left_usec);
        if (needs_open_request(w) && world_now(w) <= h->replied_usec + AFTER_OFF_USEC)
                keep_open(h, left_usec);
}

/* Returns true if no instance can come of what is in progress there. */
static bool switch_off(Host *h) {
        record_cancel(h);
        h->wish.was_cancelled = true;
        if (h->phase == PHASE_RUNNING)
                kill_guest(h);
        if (has_qemu(h) || h->lease.is_held)
                return false;
        /* The start of a starter that has died is left to the hook. */
        if (h->world->has_hook && h->phase == PHASE_PREPARE_BEFORE)
                return h->call.record_id != 0 && !h->queued.exists;
        return !is_starting(h) && (!h->queued.exists || (h->world->has_hook && h->queued.record_id != 0));
}

static void continue_off(Host *h) {
        World *w = h->world;
        bool is_off = h->is_up && !w->runs_outside;

        for (Host *other = w->hosts; other < w->hosts + w->n_hosts && h->is_up; other++)
                if (is_involved(h, other) && other->is_up)
                        is_off = (other == h || can_reach(h, other)) && switch_off(other) && is_off;
                else if (is_involved(h, other) && !w->is_gated)
                        is_off = false; /* the host that is down has not declared the guest */
        if (!is_off && h->is_up && lasts(h, w->off_deadline_usec))
                return;
        w->off_host = NULL;
        trace(h, "request: off %s", is_off ? "succeeds" : "fails");
        if (!is_off)
                return;
        record_fence(h);
        if (h->was_killed && h->replied_usec == 0 && h->killed_usec == w->fenced_usec &&
                h->wish.accepted_usec < h->killed_usec) {
                h->replied_usec = world_now(w);
                w->secret_until = h->replied_usec + AFTER_OFF_USEC;
        }
        for (Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                if (is_involved(h, other)) {
                        other->wish.was_switched_off = true;
                        other->owed_off_usec = world_now(w);
                }
}

void request_off(Host *h) {
        if (h->world->off_host)
                return;
        trace(h, "request: off");
        h->world->off_host = h;
        h->world->off_deadline_usec = world_now(h->world) + OFF_USEC;
        continue_off(h);
}

void requests_tick(World *w) {
        requests_reply(w);
        if (w->off_host)
                continue_off(w->off_host);
        for (Host *h = w->hosts; h < w->hosts + w->n_hosts; h++)
                if (h->record.kind == HELD_ON && !h->lease.is_held &&
                        (!lasts(h, h->withdraw_usec) ||
                                (h->report.id == h->record.id &&
                                        start_cause_class(h->report.cause) == START_WAITS_LONG)))
                        record_remove(h);
}
