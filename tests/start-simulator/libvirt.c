/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* libvirt, QEMU and the site's hooks: the life of an instance. */

#include "world.h"

static void on_timer(void *userdata, void *data);

bool libvirt_answers(const Host *h) {
        return h->is_up && !h->needs_activation && !lasts(h, h->blocked_until) &&
               !lasts(h, h->crashed_until);
}

bool has_qemu(const Host *h) {
        return (h->phase >= PHASE_LAUNCH && h->phase <= PHASE_RUNNING) || lasts(h, h->leftover_until);
}

bool is_starting(const Host *h) {
        return h->phase > PHASE_OFF && h->phase < PHASE_RUNNING;
}

bool domain_is_locked(const Host *h) {
        return h->phase != PHASE_OFF && h->phase != PHASE_LAUNCH && h->phase != PHASE_RUNNING;
}

/* As qemu_waits_for_hook(). */
bool hook_is_visible(const Host *h) {
        return h->phase != PHASE_OFF && h->phase != PHASE_LAUNCH && h->phase != PHASE_RUNNING &&
               h->phase != PHASE_CLEANUP;
}

StartDomain libvirt_look_up(const Host *h) {
        if (h->phase != PHASE_OFF)
                return h->phase == PHASE_RUNNING ? START_DOMAIN_ACTIVE : START_DOMAIN_STARTING;
        if (lasts(h, h->phantom_until))
                return h->phantom_until % 2 ? START_DOMAIN_ACTIVE : START_DOMAIN_STARTING;
        return h->definition == DEFINITION_STORED ? START_DOMAIN_STOPPED
               : h->definition == DEFINITION_NONE ? START_DOMAIN_UNDEFINED
                                                  : START_DOMAIN_REPLACED;
}

static void enter(Host *h, Phase phase) {
        static const char *const names[] = { "off", "prepare hooks before ours", "prepare hooks after ours",
                "start hooks before ours", "start hooks after ours", "QEMU is launched",
                "started hooks before ours", "started hooks after ours", "running", "clean-up",
                "release hooks" };
        World *w = h->world;
        uint64_t delay_usec = between(w, 20 * MSEC, 50 * MSEC);

        if (!domain_is_locked(h))
                h->locked_usec = world_now(w);
        h->phase = phase;
        trace(h, "libvirt: %s", names[phase]);
        if (mishap(w, w->slow_percent) && phase != PHASE_OFF && phase != PHASE_RUNNING) {
                delay_usec += fault_end(w) - world_now(w);
                h->wish.n_interruptions += 2; /* excuses a delay */
        }
        timer_set(h, &h->timer, phase == PHASE_OFF ? 1 : delay_usec, on_timer);
        if (phase == PHASE_RUNNING || phase == PHASE_OFF || phase == PHASE_START_AFTER)
                moves_provoke(w);
}

static void reply(Host *h, Call *call, StartResult result) {
        if (call->exists && call->is_awaited)
                starter_reply(h, result);
        call->exists = call->is_awaited = false;
}

static void fail_start(Host *h, StartResult result) {
        trace(h, "libvirt: the start fails");
        h->call.result = result;
        hook_end_start(h);
        enter(h, h->phase >= PHASE_LAUNCH ? PHASE_CLEANUP : PHASE_RELEASE);
}

static void serve_call(Host *h) {
        const Call *call = &h->queued;
        bool has_definition = h->definition == DEFINITION_STORED ||
                              (h->world->is_transient && !call->is_automatic &&
                                      (call->record_id == 0 || h->has_kept_definition));

        if (call->record_id != 0 && lasts(h, h->crashing_until)) {
                trace(h, "fault: libvirt crashes on the call");
                libvirt_crash(h);
        } else if (h->phase == PHASE_RUNNING || lasts(h, h->phantom_until) ||
                   (has_definition && h->definition == DEFINITION_NAMESAKE))
                reply(h, &h->queued, START_RESULT_REFUSED);
        else if (!has_definition)
                reply(h, &h->queued, START_RESULT_NO_DEFINITION);
        else {
                h->call = TAKE(h->queued, (Call){});
                enter(h, PHASE_PREPARE_BEFORE);
        }
}

/* See VERSION_EXIT_RACE_FIXED. */
static void on_late_exit(void *userdata, void *data) {
        Host *h = userdata;

        if (!timer_fires(h, &h->exit_timer) || h->phase != PHASE_RUNNING || !libvirt_answers(h))
                return;
        trace(h, "libvirt: kills the new QEMU in place of the fenced one");
        h->was_killed_by_mistake = true;
        enter(h, PHASE_CLEANUP);
}

static void begin_running(Host *h) {
        h->exit_timer = 0;
        if (TAKE(h->owes_exit, false) && h->call.record_id != 0 && !h->call.is_automatic)
                timer_set(h, &h->exit_timer, between(h->world, 100 * MSEC, 3 * SEC), on_late_exit);
        h->wish.has_run = true;
        h->was_killed = false;
        enter(h, PHASE_RUNNING);
}

static void advance_start(Host *h) {
        World *w = h->world;
        bool fails = lasts(h, h->failing_until) && h->failing_phase == h->phase;

        if (h->phase == PHASE_LAUNCH && (fails || lasts(h, h->exit_race_until))) {
                h->exit_race_until = 0;
                h->wish.n_interruptions++;
                fail_start(h, w->has_old_libvirt ? START_RESULT_INTERRUPTED : START_RESULT_REFUSED);
        } else if (fails)
                fail_start(h, START_RESULT_REFUSED);
        else if ((h->phase == PHASE_PREPARE_BEFORE || h->phase == PHASE_START_BEFORE) && !hook_admits(h))
                fail_start(h, START_RESULT_HELD_BACK);
        else if (h->phase == PHASE_STARTED_AFTER) {
                reply(h, &h->call, START_RESULT_STARTED);
                begin_running(h);
        } else {
                if (h->phase == PHASE_START_AFTER) {
                        check_launch(h);
                        h->launched_usec = world_now(w);
                        h->image.saved_usec = 0;
                } else if (h->phase == PHASE_STARTED_BEFORE)
                        hook_note_instance(h);
                enter(h, h->phase + 1);
        }
}

static void on_timer(void *userdata, void *data) {
        Host *h = userdata;

        if (!timer_fires(h, &h->timer) ||
                ((h->phase == PHASE_OFF || h->phase == PHASE_RUNNING) && !h->queued.exists))
                return;
        if (!libvirt_answers(h))
                timer_set(h, &h->timer, 200 * MSEC, on_timer);
        else if (is_starting(h))
                advance_start(h);
        else if (h->phase == PHASE_CLEANUP) {
                if (mishap(h->world, 4)) {
                        h->phantom_until = fault_end(h->world);
                        trace(h, "libvirt: a stale status says that the domain is active");
                }
                hook_settle_standby(h);
                enter(h, PHASE_RELEASE);
        } else if (h->phase == PHASE_RELEASE) {
                reply(h, &h->call, h->call.result);
                enter(h, PHASE_OFF);
        } else
                serve_call(h);
}

void libvirt_start(Host *h, Call call) {
        call.exists = true;
        call.began_usec = world_now(h->world);
        if (lasts(h, h->crashed_until) || h->needs_activation) {
                reply(h, &call, START_RESULT_UNANSWERED);
                return;
        }
        h->queued = call;
        if (h->timer == 0)
                timer_set(h, &h->timer, 1, on_timer);
}

void libvirt_end_qemu(Host *h) {
        if (h->phase != PHASE_RUNNING)
                fail_start(h, START_RESULT_REFUSED);
        else
                enter(h, PHASE_CLEANUP);
}

void libvirt_receive_migration(Host *h) {
        h->call = (Call){};
        h->launched_usec = world_now(h->world);
        hook_note_instance(h);
        begin_running(h);
}

void libvirt_crash(Host *h) {
        World *w = h->world;

        h->crashed_until = fault_end(w);
        h->needs_activation = chance(w, 50);
        reply(h, &h->call, START_RESULT_UNANSWERED);
        reply(h, &h->queued, START_RESULT_UNANSWERED);
        h->starter.is_connected = h->owes_exit = false;
        h->exit_timer = 0;
        if (h->phase == PHASE_STARTED_BEFORE || h->phase == PHASE_STARTED_AFTER)
                begin_running(h);
        else if (h->phase != PHASE_RUNNING && h->phase != PHASE_CLEANUP) {
                if (h->phase == PHASE_LAUNCH)
                        h->leftover_until = fault_end(w);
                enter(h, PHASE_OFF);
        }
}
