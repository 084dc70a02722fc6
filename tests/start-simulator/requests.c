/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fence requests as their requesters and the executor see them (operation-queue.c), and the whole of an off request. */

#include "world.h"

#define OFF_USEC (20 * SEC)
/* As the manual promises. */
#define REQUEST_USEC     (25 * SEC)
#define AFTER_OFF_USEC   (5 * SEC)
#define UNDELIVERED_USEC (30 * SEC)
#define SLOW_USEC        (5 * SEC)
/* From the moment at which the last requester gives up until the administrator starts the guest elsewhere. */
#define REACTION_USEC SEC

static bool is_involved(const Host *h, const Host *other) {
        return other == h || h->world->site == SITE_CONNECTED;
}

void record_fence(Host *h) {
        World *w = h->world;

        for (Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                if (is_involved(h, other)) {
                        other->fenced_usec = world_now(w);
                        if (other->is_up)
                                other->image.fenced_usec = other->fenced_usec;
                }
}

void kill_guest(Host *h) {
        World *w = h->world;

        /* The administrator's start would come before the reply. */
        for (const Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                if (!is_involved(h, other) && is_starting(other) && other->call.record_id == 0)
                        w->is_over = true;
        h->was_killed = h->has_kept_definition = true;
        w->fenced_usec = h->killed_usec = world_now(w);
        h->replied_usec = 0;
        h->intent = (Intent){ h->intent.holder, .killed_usec = h->killed_usec };
        h->owes_exit = w->has_old_libvirt && w->has_hook && mishap(w, 30);
        libvirt_end_qemu(h);
}

bool needs_open_request(const World *w) {
        return w->site == SITE_UNCONNECTED && w->is_shared;
}

static void end_secret(Host *h, uint64_t usec) {
        if (usec < h->secret_until)
                h->secret_until = usec;
}

static bool is_waiting(const Operation *r) {
        return r->number != 0 && !r->is_answered && lasts(r->host, r->waits_until);
}

static void answer(Operation *r, bool is_success) {
        Host *h = r->host;
        World *w = h->world;

        if (is_waiting(r) && !r->has_lost_executor) {
                trace(h, "request %u: %s", r->number, is_success ? "succeeds" : "fails");
                if (is_success && r->action == ACTION_REBOOT) {
                        check_fenced(r);
                        h->replied_usec = h->replied_usec ?: world_now(w);
                }
                bool is_own_start = h->intent.owner == r->number;
                /* An off request has its own time. */
                if (r->action == ACTION_REBOOT ? is_success && (is_own_start || !r->is_granted)
                                               : is_own_start && !w->off_host)
                        end_secret(h, world_now(w));
                moves_provoke(w);
        }
        r->is_answered = true;
}

void request_end(Operation *r, bool is_success) {
        answer(r, is_success);
        *r = (Operation){};
}

static void on_request_timer(void *userdata, void *data);

void request_release_reply(Operation *r) {
        timer_set(r->host, &r->reply_timer, 1, on_request_timer);
}

void request_begin_start(Operation *r) {
        Host *h = r->host;
        World *w = h->world;
        uint64_t left_usec = r->deadline_usec - world_now(w);
        bool is_in_time = r->action == ACTION_REBOOT ||
                          r->received_usec <= (h->replied_usec ?: h->killed_usec) + AFTER_OFF_USEC;

        r->is_granted = true;
        if (needs_open_request(w) && is_in_time) {
                h->secret_until = h->wish.reply_usec =
                        world_now(w) + (left_usec < REQUEST_USEC ? left_usec : REQUEST_USEC);
                h->hears_requesters = w->has_hook;
        }
        if (r->action != ACTION_REBOOT)
                return;
        uint64_t delay_usec = h->record.permit == PERMIT_KILL ? start_request_wait(left_usec) : SLOW_USEC;
        if (start_may_follow_reply(&h->record, &(ReplyFacts){ .wants_early_reply = r->is_of_pacemaker }))
                delay_usec = 0;
        check_reply_time(r, delay_usec);
        timer_set(h, &r->reply_timer, delay_usec ?: 1, on_request_timer);
}

static bool has_requester(const Host *h) {
        for (const Operation *r = h->requests; r < h->requests + REQUESTS_MAX; r++)
                if (is_waiting(r))
                        return true;
        return false;
}

static void give_up(Operation *r) {
        Host *h = r->host;

        trace(h, "request %u: its requester gives up", r->number);
        if (!r->is_granted)
                worker_stop(r);
        if (!has_requester(h) && h->hears_requesters && h->intent.is_unfinished) {
                h->reaction_until = world_now(h->world) + REACTION_USEC;
                end_secret(h, h->reaction_until);
        }
        if (!r->is_granted)
                *r = (Operation){};
}

static void on_request_timer(void *userdata, void *data) {
        Host *h = userdata;

        for (Operation *r = h->requests; r < h->requests + REQUESTS_MAX; r++) {
                if (timer_fires(h, &r->reply_timer))
                        answer(r, true);
                if (timer_fires(h, &r->leave_timer) && !r->is_answered && !r->has_lost_executor)
                        give_up(r);
        }
}

/* What is left of OperationTimeoutSec=. */
static uint64_t pick_time_left(World *w) {
        return chance(w, 60) ? 28 * SEC : between(w, 20 * MSEC, 60 * SEC);
}

/* key: that of the request which it repeats, or 0. */
static Operation *submit(Host *h, Action action, unsigned key) {
        World *w = h->world;
        Operation *r = h->requests;

        while (r < h->requests + REQUESTS_MAX && r->number != 0)
                r++;
        if (r == h->requests + REQUESTS_MAX || w->off_host)
                return NULL;
        w->n_requests++;
        *r = (Operation){ h, w->n_requests, key ?: w->n_requests, action, world_now(w),
                world_now(w) + pick_time_left(w) };
        timer_set(h, &r->leave_timer, chance(w, 50) ? between(w, 1, REQUEST_USEC) : 4 * REQUEST_USEC,
                on_request_timer);
        r->waits_until = r->leave_timer;
        r->is_of_pacemaker = chance(w, 50);
        trace(h, "request %u: %s%s", r->number, action == ACTION_ON ? "on" : "reboot",
                r->is_of_pacemaker ? ", from Pacemaker" : "");
        worker_begin(r, 1);
        return r;
}

bool reply_is_lost(const Host *h) {
        return h->replied_usec == 0 && lasts(h, h->killed_usec + UNDELIVERED_USEC);
}

static bool is_begun_elsewhere(const Host *h) {
        const World *w = h->world;

        for (const Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                if (other != h && (is_starting(other) || other->queued.exists ||
                                          other->launched_usec > h->killed_usec))
                        return true;
        return w->runs_outside;
}

/* Connected hosts see an instance on a peer that they reach, and send the request there. */
static bool is_sent_elsewhere(const Host *h) {
        const World *w = h->world;

        for (const Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                if (other != h && has_qemu(other) && can_reach(h, other))
                        return true;
        return false;
}

void request_reboot(Host *h) {
        bool relies_on_lost_reply =
                h->world->site != SITE_CONNECTED && reply_is_lost(h) && is_begun_elsewhere(h);

        if (h->phase == PHASE_RUNNING || ((h->intent.is_unfinished || h->lease.exists) &&
                                                 !is_sent_elsewhere(h) && !relies_on_lost_reply))
                (void) submit(h, ACTION_REBOOT, 0);
}

bool can_switch_on(const Host *h) {
        const World *w = h->world;

        return !w->runs_outside &&
               (h->definition == DEFINITION_STORED || (w->is_transient && h->has_kept_definition)) &&
               (w->site != SITE_ONLY_HOST || h->index == 0) && (!needs_open_request(w) || h->was_killed) &&
               host_clock(h) >= START_LOCK_USEC;
}

void request_on(Host *h) {
        World *w = h->world;
        bool may_be_in_time = h->replied_usec == 0 || lasts(h, h->replied_usec + AFTER_OFF_USEC + 1);

        if (!can_switch_on(h) || (needs_open_request(w) && may_be_in_time && is_begun_elsewhere(h)))
                return;
        Operation *r = submit(h, ACTION_ON, 0);
        if (r)
                r->may_be_in_time = may_be_in_time;
}

void request_lose_worker(Host *h) {
        Operation *r = h->intent.holder;

        if (!r || !r->is_granted || TAKE(r->has_lost_worker, true))
                return;
        trace(h, "fault: the worker of request %u is lost", r->number);
        worker_begin(r, between(h->world, MSEC, 100 * MSEC));
        moves_provoke(h->world);
}

/* A worker with the grant outlives it. The agent repeats a reboot. */
void request_lose_executor(Host *h) {
        unsigned key = 0;

        if (lasts(h, h->reaction_until))
                return;
        trace(h, "fault: the executor exits");
        h->hears_requesters = false;
        for (Operation *r = h->requests; r < h->requests + REQUESTS_MAX; r++) {
                if (is_waiting(r) && r->action == ACTION_REBOOT && !r->has_lost_executor)
                        key = r->key;
                if (r->is_granted)
                        r->has_lost_executor = true;
                else if (r->number != 0) {
                        worker_stop(r);
                        *r = (Operation){};
                }
        }
        if (key != 0)
                (void) submit(h, ACTION_REBOOT, key);
}

void request_lose_files(Host *h) {
        if (lasts(h, h->reaction_until))
                return;
        trace(h, "fault: the workers cannot write their files");
        h->unwritable_until = fault_end(h->world);
        h->hears_requesters = false;
}

bool can_write(const Host *h) {
        return !lasts(h, h->unwritable_until);
}

static bool keeps_secret(const Host *h) {
        for (const Operation *r = h->requests; r < h->requests + REQUESTS_MAX; r++)
                if (r->number != 0 && r->action == ACTION_ON && r->may_be_in_time && !r->is_granted)
                        return true;
        return lasts(h, h->secret_until + 1);
}

bool may_start_here(const Host *h) {
        const World *w = h->world;

        for (const Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                if (other != h && keeps_secret(other))
                        return false;
        return true;
}

/* Returns true if no instance can come of what is in progress there. */
static bool switch_off(Host *h) {
        if (!can_write(h) || (h->intent.holder && !worker_cancels_for_off(h)))
                return false;
        if (h->record.kind != HELD_NONE && h->record.permit == PERMIT_KILL)
                note_permit_end(h);
        record_cancel(h);
        h->wish.was_cancelled = true;
        if (h->intent.holder || h->intent.is_unfinished)
                return false;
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
                h->secret_until = h->replied_usec + AFTER_OFF_USEC;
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
        if (w->off_host)
                continue_off(w->off_host);
}
