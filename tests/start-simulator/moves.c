/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What happens to the site: faults and the administrator. */

#include "world.h"

#define TICK_USEC (500 * MSEC)

static bool is_usable(Host *h) {
        h->needs_activation = false;
        return libvirt_answers(h) && !domain_is_locked(h) && !h->queued.exists &&
               !lasts(h, h->phantom_until);
}

static bool can_run(const Host *h) {
        const World *w = h->world;

        return (h->index == 0 || (w->is_shared && w->site != SITE_ONLY_HOST)) && h->phase == PHASE_OFF &&
               host_clock(h) >= START_LOCK_USEC &&
               h->definition == (w->is_transient ? DEFINITION_NONE : DEFINITION_STORED);
}

static bool admin_is_starting(const World *w) {
        for (const Host *h = w->hosts; h < w->hosts + w->n_hosts; h++)
                if ((is_starting(h) && h->call.record_id == 0) ||
                        (h->queued.exists && h->queued.record_id == 0))
                        return true;
        return false;
}

static void admin_start(Host *h) {
        World *w = h->world;

        if (!is_usable(h) || !can_run(h) || w->runs_outside || admin_is_starting(w))
                return;
        if (w->site != SITE_CONNECTED && !may_start_here(h))
                return;
        for (const Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                if (has_qemu(other))
                        return;
        trace(h, "administrator: starts the guest");
        libvirt_start(h, (Call){});
}

static void admin_stop(Host *h) {
        h->world->runs_outside = false;
        if (h->phase != PHASE_RUNNING || !is_usable(h))
                return;
        trace(h, "administrator: stops the guest");
        note_stop(h);
        libvirt_end_qemu(h);
        if (h->definition == DEFINITION_STORED && chance(h->world, 25)) {
                trace(h, "administrator: has saved it");
                h->image.saved_usec = world_now(h->world);
        }
}

static void admin_migrate(Host *h) {
        World *w = h->world;
        Host *target = &w->hosts[between(w, 0, w->n_hosts - 1)];

        if (h->phase != PHASE_RUNNING || !is_usable(h) || !w->is_shared || admin_is_starting(w))
                return;
        if (target == h && h->index == 0 && w->site == SITE_CONNECTED) {
                trace(h, "administrator: migrates the guest out of the site");
                w->runs_outside = h->has_departed = true;
        } else if (target != h && is_usable(target) && can_run(target) && !has_qemu(target) &&
                   !gate_holds(target)) {
                trace(h, "administrator: migrates the guest to host%u", target->index);
                libvirt_receive_migration(target);
        } else
                return;
        h->migrated_usec = world_now(w);
        note_stop(h);
        libvirt_end_qemu(h);
}

static void admin_edit(Host *h) {
        World *w = h->world;

        if (h->definition != DEFINITION_STORED || !is_usable(h))
                return;
        trace(h, "administrator: edits the guest, which has shared disks now");
        h->edited_usec = world_now(w);
        if (!w->is_shared && h->starter.facts.domain != START_DOMAIN_UNASKED &&
                h->record.permit == PERMIT_DISKS && (!w->has_hook || w->site == SITE_CONNECTED))
                gap_enter_attempt(h, GAP_LATE_EDIT);
        for (Host *other = w->hosts; other < w->hosts + w->n_hosts && !w->is_shared; other++)
                other->definition = DEFINITION_STORED;
        w->is_shared = w->is_gated = true;
}

static void admin_undefine(Host *h) {
        if (h->phase != PHASE_OFF || !is_usable(h))
                return;
        h->definition = chance(h->world, 50) ? DEFINITION_NONE : DEFINITION_NAMESAKE;
        h->has_autostart = false;
        h->image.saved_usec = 0;
        trace(h, "administrator: %s the guest", h->definition == DEFINITION_NONE ? "undefines" : "replaces");
}

/* To a snapshot without memory. Only the hook closes the window between the starter's last look and its call. */
static void admin_revert(Host *h) {
        if (h->phase != PHASE_OFF || h->definition != DEFINITION_STORED || !h->world->has_hook ||
                !is_usable(h))
                return;
        trace(h, "administrator: reverts the guest");
        h->reverted_usec = world_now(h->world);
}

static void admin_disable_autostart(Host *h) {
        if (is_usable(h) && TAKE(h->has_autostart, false))
                trace(h, "administrator: disables autostart");
}

static void admin_override(Host *h) {
        if (h->world->site != SITE_CONNECTED || h->gate_is_open || host_clock(h) < START_LOCK_USEC)
                return;
        trace(h, "administrator: overrides the gate");
        h->gate_is_open = h->gate_is_overridden = true;
        h->image.doubt_usec = world_now(h->world);
        h->gate_closed_until = fault_end(h->world);
}

/* He does so only while all hosts are up to date, and no start is in progress. */
static void admin_disconnect(Host *h) {
        World *w = h->world;

        for (const Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                if (!can_reach(h, other) || other->image.fenced_usec != other->fenced_usec ||
                        other->image.doubt_usec != 0 || other->lease.exists ||
                        other->starter.facts.daemon != START_DAEMON_UNASKED || w->off_host ||
                        other->intent.holder || other->intent.is_unfinished ||
                        (other->record.kind != HELD_NONE && other->record.permit == PERMIT_LOCK))
                        return;
        trace(h, "administrator: disconnects the hosts");
        w->site = SITE_UNCONNECTED;
        for (Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                other->was_killed = false;
}

static void admin_withdraw_only_host(Host *h) {
        World *w = h->world;
        const Host *first = w->hosts;

        if (w->site != SITE_ONLY_HOST)
                return;
        trace(h, "administrator: withdraws OnlyHost=yes");
        w->site = SITE_UNCONNECTED;
        w->hosts[0].was_killed = false;
        if (w->has_hook ? first->phase == PHASE_START_AFTER
                        : first->starter.facts.is_only_host || first->lease.exists)
                gap_enter_attempt(w->hosts, GAP_LATE_LAUNCH);
}

static void block_libvirt(Host *h) {
        trace(h, "fault: libvirt is blocked");
        h->blocked_until = fault_end(h->world);
}

static void crash_libvirt(Host *h) {
        trace(h, "fault: libvirt crashes");
        libvirt_crash(h);
}

static void fail_starts(Host *h) {
        h->failing_until = fault_end(h->world);
        h->failing_phase = (Phase) between(h->world, PHASE_PREPARE_BEFORE, PHASE_STARTED_AFTER);
        trace(h, "fault: a site hook or QEMU begins to fail");
}

static void silence(Host *h) {
        trace(h, "fault: silent to its peers");
        h->silent_until = fault_end(h->world);
}

static void stop_executor(Host *h) {
        if (h->world->site != SITE_CONNECTED)
                return;
        silence(h);
        trace(h, "fault: its executor is away");
        h->executor_away_until = h->silent_until;
}

static void close_gate(Host *h) {
        if (h->world->site != SITE_CONNECTED)
                return;
        trace(h, "fault: the gate closes");
        h->gate_is_open = h->gate_is_overridden = false;
        if (!lasts(h, h->gate_closed_until))
                h->gate_closed_until = fault_end(h->world);
}

static void on_boot(void *userdata, void *data) {
        Host *h = userdata;
        World *w = h->world;

        trace(h, "boots");
        h->is_up = true;
        h->boot_usec = world_now(w) - SEC;
        h->gate_closed_until = world_now(w) + START_LOCK_USEC + (chance(w, 50) ? 0 : 10 * SEC);
        if (h->stored.kind != HELD_NONE) {
                h->record = held_after_boot(h->stored);
                starter_wake(h);
        }
        if (h->has_autostart && w->site == SITE_CONNECTED) {
                h->stored.kind = HELD_NONE;
                record_add(h, (HeldStart){ chance(w, 75) ? HELD_AUTOSTART : HELD_ONCE });
        }
}

static void reset(Host *h) {
        World *w = h->world;

        trace(h, "fault: reset");
        check_reset(h);
        Host next = { w, h->index, .definition = h->definition, .has_autostart = h->has_autostart,
                .has_kept_definition = h->has_kept_definition && chance(w, 50),
                .edited_usec = h->edited_usec, .reverted_usec = h->reverted_usec,
                .was_seen_elsewhere = h->was_seen_elsewhere, .has_departed = h->has_departed,
                .image = h->image, .fenced_usec = h->fenced_usec, .owed_off_usec = h->owed_off_usec,
                .stored = h->stored, .started_usec = h->started_usec, .wish = h->wish };

        memcpy(next.known_started_usec, h->known_started_usec, sizeof(next.known_started_usec));
        *h = next;
        events_add(w->events, between(w, 20 * SEC, 30 * SEC), on_boot, h, NULL);
}

static void move(World *w) {
        static const struct {
                void (*run)(Host *h);
                bool is_common; /* no run spares it */
                bool needs_guest, needs_start;
        } moves[] = { { request_reboot, true, true }, { admin_start, true }, { admin_start, true },
                { admin_start }, { admin_stop, true, true }, { admin_stop, false, true },
                { admin_migrate, false, true }, { request_off }, { request_on }, { admin_edit },
                { admin_undefine }, { admin_disable_autostart }, { admin_override, true },
                { admin_disconnect }, { block_libvirt }, { crash_libvirt }, { fail_starts }, { silence },
                { close_gate }, { starter_kill }, { reset }, { admin_withdraw_only_host, true },
                { request_reboot, .needs_start = true }, { request_on, .needs_start = true },
                { request_lose_worker, .needs_start = true }, { request_lose_executor, .needs_start = true },
                { request_lose_files, .needs_start = true }, { admin_revert }, { stop_executor } };
        size_t i = between(w, 0, ELEMENTSOF(moves) - 1);
        Host *h = &w->hosts[chance(w, 30) ? 0 : between(w, 0, w->n_hosts - 1)];

        for (Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                if ((moves[i].needs_guest && other->phase == PHASE_RUNNING) ||
                        (moves[i].needs_start && (other->intent.is_unfinished || other->lease.exists)))
                        h = other;
        if (h->is_up && world_now(w) < w->calm_usec && (moves[i].is_common || !(w->spared_moves >> i & 1)))
                moves[i].run(h);
}

static void on_provoked(void *userdata, void *data) {
        move(userdata);
}

void moves_provoke(World *w) {
        for (unsigned i = 0; i < 3; i++)
                if (mishap(w, w->eager_percent))
                        events_add(w->events, between(w, 1, chance(w, 50) ? 20 * MSEC : 400 * MSEC),
                                on_provoked, w, NULL);
}

static void on_move(void *userdata, void *data) {
        World *w = userdata;

        move(w);
        if (world_now(w) < w->calm_usec)
                events_add(w->events, between(w, 1, w->calm_usec - world_now(w) > 70 * SEC ? 40 * SEC : SEC),
                        on_move, w, NULL);
}

static void on_tick(void *userdata, void *data) {
        World *w = userdata;

        for (Host *h = w->hosts; h < w->hosts + w->n_hosts; h++) {
                peers_tick(h);
                if (world_now(w) < w->calm_usec)
                        continue;
                /* He follows the remedies for a guest that is saved on a peer, and for a peer's libvirt. */
                if (image_judge(&h->image) == IMAGE_CURRENT && w->site == SITE_CONNECTED)
                        h->image.saved_usec = 0;
                if (h->record.kind == HELD_NONE)
                        h->needs_activation = false;
        }
        requests_tick(w);
        check_end(w);
        events_add(w->events, TICK_USEC, on_tick, w, NULL);
}

static void on_begin(void *userdata, void *data) {
        World *w = userdata;

        for (uint64_t n = between(w, 0, 3); n > 0; n--)
                move(w);
        if (w->hosts[0].is_up && w->hosts[0].has_autostart && chance(w, 40))
                reset(w->hosts);
        if (w->calm_usec - world_now(w) > 70 * SEC && chance(w, 30)) {
                fail_starts(w->hosts);
                w->hosts[0].failing_until = w->calm_usec;
        } else if (w->calm_usec - world_now(w) > 70 * SEC && chance(w, 20))
                w->hosts[0].crashing_until = w->calm_usec;
        request_reboot(w->hosts);
        on_move(w, NULL);
}

void moves_begin(World *w) {
        events_add(w->events, MSEC, on_begin, w, NULL);
        events_add(w->events, TICK_USEC, on_tick, w, NULL);
}
