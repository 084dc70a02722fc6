/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fence requests, as in src/fenced-worker/jobs/power.c and start.c. */

#include "world.h"

#define EXIT_HANDLER_USEC SEC
#define CHECKS_USEC       (2 * SEC)
#define ON_PATIENCE_USEC  (10 * SEC)
#define OFF_USEC          (20 * SEC)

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

        /* The administrator's start would come within five seconds of this fence. */
        for (const Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                if (!is_involved(h, other) && is_starting(other) && other->call.record_id == 0)
                        w->is_over = true;
        h->was_killed = h->has_kept_definition = true;
        w->fenced_usec = h->killed_usec = world_now(w);
        libvirt_end_qemu(h);
}

/* PERMIT_NONE if the start lock is not granted. */
static HeldStart record_with_permit(Host *h, HeldKind kind) {
        const World *w = h->world;
        HeldStart held = { kind, .is_transient = w->is_transient, .permit_end_usec = UINT64_MAX };

        if (w->site == SITE_CONNECTED) {
                held.permit = !w->is_shared ? PERMIT_DISKS : peers_lock(h) ? PERMIT_LOCK : PERMIT_NONE;
                held.permit_end_usec = held.permit == PERMIT_NONE ? 0 : host_clock(h) + START_LOCK_USEC;
        } else if (w->site == SITE_ONLY_HOST || !w->is_shared)
                held.permit = w->site == SITE_ONLY_HOST ? PERMIT_ONLY_HOST : PERMIT_DISKS;
        else {
                held.permit = PERMIT_KILL;
                held.permit_end_usec = h->killed_usec - h->boot_usec + START_ALONE_USEC;
        }
        return held;
}

void request_reboot(Host *h) {
        World *w = h->world;

        if (h->phase != PHASE_RUNNING || w->off_host)
                return;
        trace(h, "request: reboot");
        kill_guest(h);
        record_fence(h);
        HeldStart held = record_with_permit(h, HELD_RESTART);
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
}

void request_on(Host *h) {
        World *w = h->world;

        if (w->off_host || w->runs_outside || h->phase != PHASE_OFF || has_qemu(h) || !libvirt_answers(h) ||
                (h->definition != DEFINITION_STORED && !(w->is_transient && h->has_kept_definition)) ||
                (w->site == SITE_UNCONNECTED && w->is_shared && !h->was_killed) ||
                host_clock(h) < START_LOCK_USEC)
                return;
        HeldKind earlier = h->record.kind;
        HeldStart held = record_with_permit(h, earlier == HELD_NONE        ? HELD_ON
                                               : earlier == HELD_AUTOSTART ? HELD_ONCE
                                                                           : earlier);
        if (held.permit == PERMIT_NONE)
                return;
        trace(h, "request: on");
        h->settled_usec = 0;
        record_add(h, held);
        if (held.kind == HELD_ON)
                h->withdraw_usec = world_now(w) + ON_PATIENCE_USEC;
}

/* Returns true if no instance can come of what is in progress there. */
static bool switch_off(Host *h) {
        record_remove(h);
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
        if (!is_off && h->is_up && lasts(h, w->off_deadline_usec))
                return;
        w->off_host = NULL;
        trace(h, "request: off %s", is_off ? "succeeds" : "fails");
        if (!is_off)
                return;
        record_fence(h);
        for (Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                if (is_involved(h, other)) {
                        other->wish.was_stopped = true;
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
        if (w->off_host)
                continue_off(w->off_host);
        for (Host *h = w->hosts; h < w->hosts + w->n_hosts; h++)
                if (h->record.kind == HELD_ON && !h->lease.is_held &&
                        (!lasts(h, h->withdraw_usec) ||
                                (h->report.id == h->record.id &&
                                        start_cause_class(h->report.cause) == START_WAITS_LONG)))
                        record_remove(h);
}
