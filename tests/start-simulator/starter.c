/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The starter and its records, as in src/fenced-gate/start.c and held-start.c. The world moves between any two states. */

#include "world.h"

#define POLL_USEC  (100 * MSEC)
#define PAUSE_USEC (2 * SEC)

static void on_timer(void *userdata, void *data);

static void go_after(Host *h, StarterState state, uint64_t delay_usec) {
        h->starter.state = state;
        timer_set(h, &h->starter.timer, delay_usec, on_timer);
}

static void go(Host *h, StarterState state) {
        go_after(h, state, between(h->world, 10, 3 * MSEC));
}

static void begin_round(Host *h, uint64_t delay_usec) {
        h->starter.facts = (StartFacts){};
        note_new_round(h);
        go_after(h, STARTER_OBSERVE_SITE, delay_usec);
}

void record_put(Host *h, HeldStart held) {
        static const char *const kinds[] = { "none", "autostart", "once", "restart", "on" },
                                 *const permits[] = { "none", "lock", "kill", "disks", "only host" };

        h->record = held;
        trace(h, "record: %s, permit: %s", kinds[held.kind], permits[held.permit]);
        starter_wake(h);
}

void record_add(Host *h, HeldStart held) {
        /* The workers take the ID for the time of the kill. */
        h->last_id = host_clock(h) > h->last_id ? host_clock(h) : h->last_id + 1;
        held.id = h->last_id;
        held.accepted_usec = world_now(h->world);
        h->wish = (Wish){ held.id, held.accepted_usec, .had_peers = h->world->site == SITE_CONNECTED };
        /* What delays the last record delays this one too. */
        if (h->timer > held.accepted_usec + POLL_USEC || h->starter.timer > held.accepted_usec + POLL_USEC)
                h->wish.n_interruptions += 2;
        record_put(h, held);
}

void record_activate_standby(Host *h) {
        /* It follows the instance that was killed, and its request is over. */
        h->wish = (Wish){ h->standby.id, h->started_usec + 1, .was_switched_off = h->wish.was_switched_off,
                .had_peers = h->wish.had_peers, .n_interruptions = 2, .reply_usec = world_now(h->world) };
        h->standby_id = h->standby.id;
        record_put(h, h->standby);
}

void record_cancel(Host *h) {
        record_remove(h);
        h->standby.kind = HELD_NONE;
}

void record_remove(Host *h) {
        if (h->record.kind != HELD_NONE)
                trace(h, "record: removed");
        h->record.kind = h->stored.kind = HELD_NONE;
}

static bool is_current(const Host *h) {
        return h->record.kind != HELD_NONE && h->record.id == h->starter.held.id;
}

/* As held_age(), which goes by the ID during the boot that wrote the record. */
static uint64_t record_time(const Host *h) {
        const HeldStart *held = &h->starter.held;

        return held->id == h->standby_id ? h->boot_usec + held->id : held->accepted_usec;
}

void starter_wake(Host *h) {
        if (h->starter.state == STARTER_GONE)
                go(h, STARTER_READ);
}

void starter_kill(Host *h) {
        if (h->starter.state == STARTER_GONE)
                return;
        trace(h, "starter: is killed");
        h->lease.is_held = h->call.is_awaited = h->queued.is_awaited = false;
        h->wish.n_interruptions += 2;
        h->wish.was_starter_killed = true;
        h->starter = (Starter){};
        go_after(h, STARTER_READ, POLL_USEC + fault_end(h->world) - world_now(h->world));
        if (h->lease.exists)
                moves_provoke(h->world);
}

void starter_reply(Host *h, StartResult result) {
        bool leaves_standby = result == START_RESULT_STARTED && h->world->has_old_libvirt &&
                              !held_is_automatic(&h->starter.held);

        h->starter.result = result;
        go(h, leaves_standby ? STARTER_STANDBY : STARTER_END);
}

static void report(Host *h, StartProgress progress) {
        static const char *const stages[] = { "waits", "attempts", "done", "drops" };

        if (progress.stage != h->starter.progress.stage || progress.cause != h->starter.progress.cause)
                trace(h, "starter: %s (cause %d) %.60s", stages[progress.stage], (int) progress.cause,
                        progress.stage == START_STAGE_DONE ? "" : start_cause_text(progress.cause));
        h->report = h->starter.progress = progress;
}

static void read_record(Host *h) {
        Starter *s = &h->starter;

        if (h->record.kind == HELD_NONE) {
                s->state = STARTER_GONE;
                return;
        }
        s->held = h->record;
        if (s->held.kind == HELD_RESTART && s->held.permit != PERMIT_KILL)
                h->stored = s->held;
        s->progress = h->report.id == s->held.id ? h->report : (StartProgress){ s->held.id };
        begin_round(h, 1);
}

static void observe_site(Host *h) {
        const World *w = h->world;
        StartFacts *f = &h->starter.facts;

        h->starter.observed_usec = world_now(w);
        if (is_current(h))
                h->starter.held.permit_end_usec = h->record.permit_end_usec;
        f->has_peers = f->has_gate = w->site == SITE_CONNECTED;
        f->is_only_host = w->site == SITE_ONLY_HOST;
        f->gate_is_open = f->has_gate && h->gate_is_open;
        f->gate_is_overridden = h->gate_is_overridden;
        f->hook_is_active = w->has_hook;
        f->may_be_fenced = h->image.doubt_usec >= h->starter.held.accepted_usec;
        f->was_seen_elsewhere = held_is_automatic(&h->starter.held) && h->was_seen_elsewhere;
        f->has_departed = h->has_departed;
        f->is_locked_by_peer = is_locked_by_peer(h);
}

static void observe_lock(Host *h) {
        StartFacts *f = &h->starter.facts;

        f->is_cleaning_up = h->phase == PHASE_CLEANUP;
        f->hook_runs = f->daemon == START_DAEMON_ANSWERS && hook_is_visible(h);
}

static uint64_t pause_for(Host *h, StartCause cause) {
        bool is_costly = cause == START_CAUSE_PEERS || cause == START_CAUSE_LOCKED ||
                         cause == START_CAUSE_IMAGE_STAYS || cause == START_CAUSE_IMAGE_IN_DOUBT ||
                         cause == START_CAUSE_MAY_BE_OFF;

        return is_costly && h->starter.held.permit != PERMIT_KILL
                       ? between(h->world, PAUSE_USEC, 2 * PAUSE_USEC)
                       : POLL_USEC;
}

static void decide(Host *h) {
        static const StarterState states[] = { [START_STEP_CONNECT] = STARTER_CONNECT,
                [START_STEP_LOOK_UP] = STARTER_LOOK_UP,
                [START_STEP_SET_ASIDE] = STARTER_SET_ASIDE,
                [START_STEP_ASK_PEERS] = STARTER_ASK_PEERS,
                [START_STEP_ATTEMPT] = STARTER_LEASE,
                [START_STEP_FINISH] = STARTER_CLOSE,
                [START_STEP_DROP] = STARTER_CLOSE };
        Starter *s = &h->starter;

        s->facts.has_started =
                h->started_usec >
                (s->progress.n_attempts > 0 ? h->boot_usec + s->progress.attempt_usec : record_time(h));
        s->facts.now_usec = host_clock(h);
        s->step = start_decide(&s->held, &s->progress, &s->facts);
        if (is_current(h))
                check_step(h, s->step);
        if (s->step.kind == START_STEP_WAIT) {
                report(h, start_note_step(s->progress, s->step));
                begin_round(h, pause_for(h, s->step.cause));
                return;
        }
        if (states[s->step.kind] == STARTER_CLOSE && s->progress.stage < START_STAGE_DONE)
                report(h, start_note_step(s->progress, s->step));
        go(h, states[s->step.kind]);
}

static void await_lookup(Host *h) {
        Starter *s = &h->starter;

        if (s->is_connected && (!libvirt_answers(h) || domain_is_locked(h))) {
                go_after(h, STARTER_AWAIT_LOOKUP, POLL_USEC);
                return;
        }
        s->facts.domain = s->is_connected ? libvirt_look_up(h) : START_DOMAIN_UNKNOWN;
        s->facts.has_autostart = s->is_connected && h->has_autostart && h->definition == DEFINITION_STORED;
        s->facts.was_edited = h->edited_usec > s->held.accepted_usec;
        s->facts.was_reverted = s->held.kind == HELD_RESTART && h->reverted_usec > s->held.accepted_usec;
        s->looked_up_usec = world_now(h->world);
        s->facts.image = image_judge(&h->image);
        go(h, STARTER_OBSERVE_SITE);
}

static void connect_to_libvirt(Host *h) {
        Starter *s = &h->starter;

        h->needs_activation = false;
        s->is_connected = libvirt_answers(h);
        s->facts.daemon = s->is_connected ? START_DAEMON_ANSWERS : START_DAEMON_SILENT;
        go_after(h, STARTER_OBSERVE_SITE, s->is_connected ? MSEC : POLL_USEC);
}

static void ask_peers(Host *h) {
        Starter *s = &h->starter;

        s->facts.peers = peers_search(h, record_time(h));
        /* The lock follows the slowest answer. */
        if (s->facts.peers == START_PEERS_GRANT) {
                go_after(h, STARTER_LOCK_PEERS,
                        between(h->world, MSEC, mishap(h->world, 20) ? 3 * SEC : 20 * MSEC));
                moves_provoke(h->world);
        } else
                go(h, STARTER_OBSERVE_SITE);
}

static void lock_peers(Host *h) {
        Starter *s = &h->starter;

        s->facts.lock_expiry_usec = lock_expiry(host_clock(h));
        if (!peers_lock(h))
                s->facts.peers = START_PEERS_WAIT;
        else if (peers_report_start(h, record_time(h)))
                s->facts.peers = START_PEERS_HAVE_RUN_IT;
        go(h, STARTER_OBSERVE_SITE);
}

static void end_lease(Host *h) {
        bool is_lock_needed = h->record.permit == PERMIT_LOCK &&
                              (h->report.id != h->record.id || h->report.n_attempts == 0);

        if (h->lease.expiry_usec != 0 && !is_lock_needed)
                peers_release(h);
        h->lease = (StartLease){};
        begin_round(h, MSEC);
}

static void call_libvirt(Host *h) {
        const Starter *s = &h->starter;
        Call call = { .record_id = s->held.id,
                .is_awaited = true,
                .is_automatic = held_is_automatic(&s->held),
                .checked_usec = s->facts.now_usec,
                .expiry_usec = s->step.expiry_usec };

        h->starter.state = STARTER_AWAIT_CALL;
        check_attempt(h, &call);
        if (s->is_connected)
                libvirt_start(h, call);
        else
                starter_reply(h, START_RESULT_UNANSWERED);
}

static void on_timer(void *userdata, void *data) {
        Host *h = userdata;
        Starter *s = &h->starter;

        if (!timer_fires(h, &s->timer))
                return;
        if (s->state >= STARTER_LEASE && mishap(h->world, h->world->kill_percent)) {
                starter_kill(h);
                return;
        }
        switch (s->state) {
        case STARTER_READ:
                read_record(h);
                break;
        case STARTER_OBSERVE_SITE:
                observe_site(h);
                go(h, is_current(h) ? STARTER_OBSERVE_QEMU : STARTER_READ);
                break;
        case STARTER_OBSERVE_QEMU:
                s->facts.has_qemu = has_qemu(h);
                go(h, STARTER_OBSERVE_LOCK);
                break;
        case STARTER_OBSERVE_LOCK:
                observe_lock(h);
                go(h, STARTER_DECIDE);
                break;
        case STARTER_DECIDE:
                decide(h);
                break;
        case STARTER_CONNECT:
                connect_to_libvirt(h);
                break;
        case STARTER_LOOK_UP:
                check_lookup(h);
                if (mishap(h->world, h->world->kill_percent)) {
                        s->is_connected = false;
                        h->wish.n_interruptions += 2;
                }
                await_lookup(h);
                break;
        case STARTER_AWAIT_LOOKUP:
                await_lookup(h);
                break;
        case STARTER_SET_ASIDE:
                s->has_moved_image = true;
                if (!lasts(h, h->image_stays_until) && image_judge(&h->image) == IMAGE_OUTDATED)
                        h->image.saved_usec = 0;
                s->facts.image = image_judge(&h->image);
                s->facts.image_stays = true;
                go(h, STARTER_OBSERVE_SITE);
                break;
        case STARTER_ASK_PEERS:
                ask_peers(h);
                break;
        case STARTER_LOCK_PEERS:
                lock_peers(h);
                break;
        case STARTER_LEASE:
                h->lease = (StartLease){ true, s->step.expiry_usec, true };
                h->lease_usec = world_now(h->world);
                go(h, STARTER_BEGIN);
                break;
        case STARTER_BEGIN:
                if (!is_current(h) || start_permit_was_ended(&h->record, host_clock(h)) ||
                        is_locked_by_peer(h) || h->reverted_usec >= s->looked_up_usec) {
                        end_lease(h);
                        break;
                }
                h->wish.lacks_answer = true;
                report(h, start_attempt_begin(s->progress, host_clock(h)));
                go(h, STARTER_CALL);
                break;
        case STARTER_CALL:
                call_libvirt(h);
                break;
        case STARTER_STANDBY:
                if (is_current(h))
                        h->standby = held_as_standby(s->held, host_clock(h));
                go(h, STARTER_END);
                break;
        case STARTER_END:
                note_answer(h, s->result);
                report(h, start_attempt_end(&s->held, s->progress, s->result, host_clock(h)));
                end_lease(h);
                break;
        case STARTER_CLOSE:
                if (is_current(h))
                        record_remove(h);
                go(h, STARTER_READ);
                break;
        default:
                abort();
        }
}
