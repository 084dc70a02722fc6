/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The executors of connected hosts: start-permission.c, the requests for the start lock, the inventory and the gate. */

#include "world.h"

bool can_reach(const Host *h, const Host *peer) {
        return h->world->site == SITE_CONNECTED && h->is_up && peer->is_up && !lasts(h, h->silent_until) &&
               !lasts(h, peer->silent_until);
}

bool is_locked_by_peer(const Host *h) {
        return lock_is_held(&h->lock, world_now(h->world));
}

static void lock_remove(Host *h) {
        lock_release(&h->lock);
        h->lock_stage = LOCK_GONE;
        h->look_timer = 0;
}

bool lock_refuses(const Host *h) {
        LockStage stage = is_locked_by_peer(h)                                             ? LOCK_HELD
                          : h->lock_stage == LOCK_GONE || h->world->site != SITE_CONNECTED ? LOCK_GONE
                                                                                           : LOCK_ENDED;

        return lock_refuses_start(stage, h->lease.is_held);
}

/* As granted-locks.c. */
static void on_look(void *userdata, void *data) {
        Host *h = userdata;

        if (!timer_fires(h, &h->look_timer))
                return;
        if (!lasts(h, h->executor_away_until)) {
                h->has_missed_script = !h->has_missed_script && mishap(h->world, 10);
                h->lock_stage = lock_after_look(h->lock_stage, hook_is_visible(h) && !h->has_missed_script);
        }
        if (h->lock_stage != LOCK_GONE) {
                timer_set(h, &h->look_timer, h->lock_stage == LOCK_QUIET ? 50 * MSEC : 200 * MSEC, on_look);
                return;
        }
        trace(h, "executor: removes the start lock");
        lock_remove(h);
}

static void grant_lock(Host *h) {
        lock_take(&h->lock, world_now(h->world));
        h->lock_stage = LOCK_HELD;
        timer_set(h, &h->look_timer, START_LOCK_USEC, on_look);
}

static bool reaches_all(const Host *h) {
        for (unsigned i = 0; i < h->world->n_hosts; i++)
                if (!can_reach(h, &h->world->hosts[i]))
                        return false;
        return true;
}

static bool answers(const Host *h, const Host *peer) {
        return can_reach(h, peer) && libvirt_answers(peer) && !domain_is_locked(peer);
}

static bool is_ruled_out(const Host *peer) {
        return !peer->is_up || !peer->world->is_shared;
}

StartPeers peers_search(Host *h, uint64_t accepted_usec) {
        World *w = h->world;
        StartPeers result = w->site == SITE_CONNECTED ? START_PEERS_GRANT : START_PEERS_WAIT;

        for (unsigned i = 0; i < w->n_hosts && w->site == SITE_CONNECTED; i++) {
                const Host *peer = &w->hosts[i];

                if (peer == h)
                        continue;
                if (h->known_started_usec[i] > accepted_usec ||
                        (answers(h, peer) && (has_qemu(peer) || peer->started_usec > accepted_usec)))
                        return START_PEERS_HAVE_RUN_IT;
                if (!answers(h, peer) && !is_ruled_out(peer))
                        result = START_PEERS_WAIT;
        }
        return result;
}

bool peers_lock(Host *h) {
        World *w = h->world;

        if (w->site != SITE_CONNECTED)
                return false;
        for (const Host *peer = w->hosts; peer < w->hosts + w->n_hosts; peer++)
                if (peer != h && !is_ruled_out(peer) &&
                        (!answers(h, peer) || has_qemu(peer) || peer->lease.is_held ||
                                image_judge(&peer->image) == IMAGE_CURRENT))
                        return false;
        for (Host *peer = w->hosts; peer < w->hosts + w->n_hosts; peer++)
                if (peer != h && can_reach(h, peer))
                        grant_lock(peer);
        trace(h, "executor: takes the start lock");
        return true;
}

bool peers_report_start(Host *h, uint64_t accepted_usec) {
        for (const Host *peer = h->world->hosts; peer < h->world->hosts + h->world->n_hosts; peer++) {
                if (peer == h || peer->started_usec <= accepted_usec)
                        continue;
                if (can_reach(h, peer))
                        return true;
                gap_enter_attempt(h, GAP_UNREPORTED);
        }
        return false;
}

void peers_release(Host *h) {
        note_release(h);
        for (Host *peer = h->world->hosts; peer < h->world->hosts + h->world->n_hosts; peer++)
                if (peer != h && can_reach(h, peer) && peer->lock_stage == LOCK_HELD &&
                        !lasts(h, peer->executor_away_until))
                        timer_set(peer, &peer->look_timer, MSEC, on_look);
}

static void update_inventory(Host *h) {
        World *w = h->world;
        bool is_seen = false;

        for (unsigned i = 0; i < w->n_hosts; i++)
                if (i != h->index && can_reach(h, &w->hosts[i])) {
                        h->known_started_usec[i] = w->hosts[i].started_usec;
                        is_seen = is_seen || w->hosts[i].phase == PHASE_RUNNING;
                }
        if (is_seen || reaches_all(h))
                h->was_seen_elsewhere = is_seen;
}

static void open_gate(Host *h) {
        if (h->record.kind == HELD_RESTART && h->record.accepted_usec <= h->owed_off_usec)
                record_remove(h);
        if (!h->gate_is_open)
                trace(h, "the gate opens");
        h->image.fenced_usec = h->fenced_usec;
        h->image.doubt_usec = 0;
        h->gate_is_open = true;
        h->gate_is_overridden = false;
}

void peers_tick(Host *h) {
        if (h->world->site != SITE_CONNECTED || !h->is_up)
                return;
        update_inventory(h);
        if (reaches_all(h) && !lasts(h, h->gate_closed_until))
                open_gate(h);
        if (lease_needs_renewal(&h->lease, host_clock(h)) && peers_lock(h))
                lease_renew(&h->lease, host_clock(h), host_clock(h));
}
