/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The worker of a reboot or an on request, around the real rules/start-wait.c and start-meet.c. The rest is as in
 * src/fenced-worker/jobs/power.c, permit.c and start.c. The world moves between any two observations. */

#include "world.h"

#define EXIT_HANDLER_USEC SEC
#define CHECKS_USEC       (2 * SEC)
#define PATIENCE_USEC     (4850 * MSEC)
#define FINISH_USEC       (3600 * SEC)

static void on_timer(void *userdata, void *data);

static void go_after(Operation *r, WorkerState state, uint64_t delay_usec) {
        r->worker.state = state;
        timer_set(r->host, &r->worker.timer, delay_usec, on_timer);
}

static void go(Operation *r, WorkerState state) {
        go_after(r, state, between(r->host->world, 10, 2 * MSEC));
}

static void begin_round(Operation *r, WorkerState state, uint64_t delay_usec) {
        r->worker.facts = (PendingFacts){};
        note_wait_round(r);
        go_after(r, state, delay_usec);
}

static void unlock(Operation *r) {
        if (r->host->intent.holder == r)
                r->host->intent.holder = NULL;
}

void worker_begin(Operation *r, uint64_t delay_usec) {
        worker_stop(r);
        go_after(r, WORKER_LOCK, delay_usec);
}

void worker_stop(Operation *r) {
        unlock(r);
        r->worker = (Worker){};
}

static void finish(Operation *r, bool is_success) {
        worker_stop(r);
        request_end(r, is_success);
}

static bool can_repeat_kill(const Host *h) {
        const Intent *last = &h->intent;

        return !last->has_started && last->killed_usec != 0 &&
               (!h->world->is_shared || h->world->site == SITE_ONLY_HOST || reply_is_lost(h));
}

static StartProgress report_of(const Host *h, const HeldStart *held) {
        return h->report.id == held->id ? h->report : (StartProgress){ held->id };
}

static void observe(Operation *r, PendingSource source) {
        const Host *h = r->host;
        const Worker *k = &r->worker;
        PendingFacts *f = &r->worker.facts;
        bool waits = k->state == WORKER_WAIT;

        switch (source) {
        case PENDING_SOURCE_RECORD:
                f->has_record = h->record.kind != HELD_NONE;
                break;
        case PENDING_SOURCE_CONTENT:
                f->record = h->record;
                break;
        case PENDING_SOURCE_REPORT:
                f->report = waits ? report_of(h, &k->held) : h->report;
                break;
        case PENDING_SOURCE_LEASE:
                f->lease = h->lease;
                break;
        case PENDING_SOURCE_OTHER_STARTS:
                f->libvirt_is_starting = h->lease.is_held;
                break;
        case PENDING_SOURCE_HOOK:
                f->hook_is_active = h->world->has_hook;
                break;
        case PENDING_SOURCE_INSTANCE:
                f->has_later_instance =
                        h->started_usec > (waits ? k->held.accepted_usec : h->intent.killed_usec);
                break;
        case PENDING_SOURCE_QEMU:
                f->has_qemu = has_qemu(h);
                break;
        case PENDING_SOURCE_GUEST:
                f->has_yet_to_boot = !has_qemu(h) || (h->phase == PHASE_LAUNCH && libvirt_answers(h));
                break;
        case PENDING_SOURCE_REQUESTER:
                f->audience = r->has_lost_executor       ? AUDIENCE_NO_EXECUTOR
                              : lasts(h, r->waits_until) ? AUDIENCE_WAITS
                                                         : AUDIENCE_HAS_LEFT;
                break;
        case PENDING_SOURCE_LAST_KILL:
                f->can_repeat_kill = can_repeat_kill(h);
                break;
        case PENDING_SOURCE_NONE:
                abort();
        }
        f->observed |= BIT(source);
}

static PendingEvaluation begin_evaluation(Operation *r) {
        uint64_t now_usec = world_now(r->host->world);
        uint64_t deadline_usec = r->worker.state == WORKER_WAIT ? now_usec + FINISH_USEC : r->deadline_usec;

        r->worker.facts.now_usec = host_clock(r->host);
        r->worker.facts.left_usec = deadline_usec > now_usec ? deadline_usec - now_usec : 0;
        note_wait_truths(r);
        return (PendingEvaluation){ &r->worker.facts };
}

/* True if the rule's result is void. It is then evaluated again. */
static bool asks_source(Operation *r, const PendingEvaluation *e) {
        if (e->missing == PENDING_SOURCE_NONE)
                return false;
        observe(r, e->missing);
        go(r, r->worker.state);
        return true;
}

static uint64_t on_host_clock(const Host *h, uint64_t usec) {
        return usec > h->boot_usec ? usec - h->boot_usec : 0;
}

static Meeting meeting_of(const Operation *r) {
        const Host *h = r->host;
        const Intent *last = &h->intent;

        return (Meeting){ r->action, .received_usec = on_host_clock(h, r->received_usec),
                .has_peers = h->world->site == SITE_CONNECTED,
                .is_only_host = h->world->site == SITE_ONLY_HOST, .has_libvirt = libvirt_answers(h),
                .killed_usec = on_host_clock(h, last->killed_usec),
                .began_usec = on_host_clock(h, last->held.accepted_usec),
                .is_repeated = last->killed_usec != 0 && last->key == r->key,
                .may_hold_reply = last->held.permit == PERMIT_KILL, .is_unfinished = last->is_unfinished,
                .is_last_kill = last->killed_usec != 0 && !last->has_started };
}

/* PERMIT_NONE if the start lock is not granted. */
static HeldStart record_with_permit(Operation *r, HeldKind kind, bool is_in_time) {
        Host *h = r->host;
        const World *w = h->world;
        const PermitFacts facts = { w->site == SITE_CONNECTED, w->site == SITE_ONLY_HOST, !w->is_shared };
        HeldStart held = { kind, .permit = start_choose_permit(&facts), .is_transient = w->is_transient };

        if (held.permit == PERMIT_LOCK && !peers_lock(h))
                return (HeldStart){ kind, .is_transient = w->is_transient };
        held.permit_end_usec = start_permit_end(held.permit, facts.has_peers, host_clock(h),
                is_in_time ? host_clock(h) + start_request_wait(r->deadline_usec - world_now(w)) : 0);
        return held;
}

static void await_start(Operation *r) {
        const Host *h = r->host;
        const Intent *intent = &h->intent;
        Worker *k = &r->worker;
        uint64_t until_usec = host_clock(h) + PATIENCE_USEC;

        k->held = intent->held;
        if (k->held.permit == PERMIT_KILL)
                until_usec = k->held.permit_end_usec ?: host_clock(h) + SEC;
        else if (intent->action == ACTION_ON)
                until_usec = host_clock(h) + start_request_wait(r->deadline_usec - r->received_usec);
        k->wait = start_wait_begin(&k->held, intent->action == ACTION_ON, host_clock(h), until_usec);
        begin_round(r, WORKER_WAIT, 1);
}

static void add_record(Operation *r, HeldStart held) {
        Host *h = r->host;

        record_add(h, held);
        h->intent.action = r->action;
        h->intent.owner = r->number;
        h->intent.held = h->record;
        h->intent.is_unfinished = true;
        request_begin_start(r);
        await_start(r);
}

static void kill_and_restart(Operation *r) {
        Host *h = r->host;
        World *w = h->world;

        trace(h, "request %u: kills the guest", r->number);
        kill_guest(h);
        record_fence(h);
        h->intent.key = r->key;
        HeldStart held = record_with_permit(r, HELD_RESTART, true);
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
        add_record(r, held);
}

/* The rule of the kill has its own simulator. Here it succeeds for a guest that is off only if it can repeat a reply. Like that rule,
 * it first looks for a migration. */
static void reboot(Operation *r) {
        Host *h = r->host;
        const Meeting m = meeting_of(r);

        if (m.is_repeated || m.killed_usec > m.received_usec)
                finish(r, true);
        else if (h->phase == PHASE_RUNNING && h->launched_usec <= r->received_usec && can_write(h))
                kill_and_restart(r);
        else
                finish(r, !has_qemu(h) && !is_starting(h) && !m.has_peers && needs_open_request(h->world) &&
                                  h->migrated_usec <= h->intent.killed_usec && can_repeat_kill(h));
}

static void switch_on(Operation *r) {
        Host *h = r->host;
        HeldKind earlier = h->record.kind;
        uint64_t replied_usec = h->replied_usec ?: h->intent.killed_usec;
        bool is_in_time = start_follows_off(r->received_usec, replied_usec);
        HeldStart held = {};

        if (can_switch_on(h) && !is_starting(h) && !has_qemu(h) && can_write(h))
                held = record_with_permit(r,
                        earlier == HELD_NONE        ? HELD_ON
                        : earlier == HELD_AUTOSTART ? HELD_ONCE
                                                    : earlier,
                        is_in_time);
        if (held.permit == PERMIT_NONE) {
                finish(r, false);
                return;
        }
        trace(h, "request %u: records its start", r->number);
        h->settled_usec = 0;
        add_record(r, held);
}

static void execute(Operation *r) {
        Host *h = r->host;

        if (h->intent.is_unfinished) {
                trace(h, "request %u: resumes the wait of request %u", r->number, h->intent.owner);
                r->worker.is_resumed = true;
                await_start(r);
        } else if (h->intent.owner == r->number)
                finish(r, r->action == ACTION_REBOOT || h->intent.has_started);
        else if (!lasts(h, r->deadline_usec) || h->world->off_host)
                finish(r, false);
        else if (r->action == ACTION_REBOOT)
                reboot(r);
        else
                switch_on(r);
}

static void take_lock(Operation *r) {
        Intent *intent = &r->host->intent;

        if (!intent->holder)
                intent->holder = r;
        /* The intent file is read once, before the other sources. */
        r->worker.meeting = meeting_of(r);
        if (intent->holder == r || intent->is_unfinished)
                begin_round(r, WORKER_MEET, 1);
        else
                go_after(r, WORKER_LOCK, PENDING_SLOW_POLL_USEC);
}

static void meet(Operation *r) {
        bool has_lock = r->host->intent.holder == r;
        PendingEvaluation e = begin_evaluation(r);
        MeetStep step = (has_lock ? start_meet_held : start_meet_awaited)(&e, &r->worker.meeting);

        if (asks_source(r, &e))
                return;
        check_meeting(r, step);
        if (step == MEET_PAUSE)
                begin_round(r, has_lock ? WORKER_MEET : WORKER_LOCK, PENDING_SLOW_POLL_USEC);
        else if (step == MEET_PROCEED)
                execute(r);
        else if (step == MEET_NEED_LIBVIRT && r->is_granted)
                worker_begin(r, PENDING_SLOW_POLL_USEC);
        else
                finish(r, step == MEET_REPORT_OFF);
}

bool worker_cancels_for_off(const Host *h) {
        const Meeting m = { ACTION_OFF, .wants_off = true };

        return start_meet_awaited(&(PendingEvaluation){ &(PendingFacts){} }, &m) == MEET_CANCEL_START;
}

/* Also brings back a record that was removed a moment ago. */
static bool end_permit(Operation *r) {
        Host *h = r->host;
        HeldStart held = r->worker.held;

        if (!can_write(h))
                return false;
        trace(h, "request %u: ends the permit", r->number);
        held.permit_end_usec = host_clock(h);
        record_put(h, held);
        note_permit_end(h);
        return true;
}

static void end_wait(Operation *r, StartEnd end) {
        Intent *intent = &r->host->intent;
        const HeldStart *held = &r->worker.held;

        trace(r->host, "request %u: ends its wait (%d)", r->number, (int) end);
        if (intent->action == ACTION_ON && end == START_END_HELD &&
                (held->kind == HELD_ON || held->permit == PERMIT_KILL) && r->host->record.id == held->id &&
                can_write(r->host))
                record_remove(r->host);
        intent->is_unfinished = false;
        intent->has_started = end == START_END_RUNNING;
        execute(r);
}

static void act(Operation *r) {
        Worker *k = &r->worker;

        k->wait = k->step.wait;
        if (k->step.kind == WAIT_STEP_END) {
                end_wait(r, k->step.end);
                return;
        }
        if (k->step.kind == WAIT_STEP_END_PERMIT)
                k->wait.has_failed = !end_permit(r);
        else if (k->step.kind == WAIT_STEP_RELEASE_REPLY && !k->is_resumed)
                request_release_reply(r);
        if (k->step.kind != WAIT_STEP_PAUSE)
                moves_provoke(r->host->world);
        begin_round(r, WORKER_WAIT, k->step.pause_usec ?: 1);
}

static void await(Operation *r) {
        Worker *k = &r->worker;
        PendingEvaluation e = begin_evaluation(r);

        k->step = start_wait_decide(&e, &k->held, k->wait);
        if (asks_source(r, &e))
                return;
        check_wait_step(r);
        go(r, WORKER_ACT);
}

static void on_timer(void *userdata, void *data) {
        static void (*const handlers[])(Operation * r) = {
                [WORKER_LOCK] = take_lock, [WORKER_MEET] = meet, [WORKER_WAIT] = await, [WORKER_ACT] = act
        };
        Host *h = userdata;

        for (Operation *r = h->requests; r < h->requests + REQUESTS_MAX; r++)
                if (timer_fires(h, &r->worker.timer))
                        handlers[r->worker.state](r);
}
