/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Compares what the starter does and says with the true state. */

#include "world.h"

/* After the last fault: a boot, the gate, the longest pause between two attempts, and the start. */
#define RECOVERY_USEC (100 * SEC)
/* For a start that nothing hinders but one exit race. */
#define PROMPT_USEC (2800 * MSEC)
/* No attempt reaches the hook's last check sooner. */
#define REACH_HOOK_USEC (60 * MSEC)
/* A start that begins later than this before the reply may be given up. */
#define LAST_START_USEC (1100 * MSEC)
/* After this time, a person may be repairing a guest that libvirt refuses. One that libvirt accepts again by the second comes back. */
#define REPAIR_USEC   (60 * SEC)
#define ACCEPTED_USEC (50 * SEC)
enum { ATTEMPTS_PER_MINUTE_MAX = 12 };

typedef enum Truth {
        TRUTH_NO_LIBVIRT = BIT(0),
        TRUTH_BUSY = BIT(1), /* with a start or a clean-up, or a QEMU is left over */
        TRUTH_PHANTOM = BIT(2),
        TRUTH_FAILING = BIT(3),
        TRUTH_GATE_CLOSED = BIT(4),
        TRUTH_GATE_HOLDS = BIT(5),
        TRUTH_OUTDATED = BIT(6),
        TRUTH_IMAGE_STAYS = BIT(7),
        TRUTH_IN_DOUBT = BIT(8),
        TRUTH_MAY_BE_OFF = BIT(9),
        TRUTH_LOCKED = BIT(10),
        TRUTH_ELSEWHERE = BIT(11),
        TRUTH_SEEN_ELSEWHERE = BIT(12),
        TRUTH_NO_AUTOSTART = BIT(13),
        TRUTH_UNDEFINED = BIT(14),
        TRUTH_REPLACED = BIT(15),
        TRUTH_TOO_LATE = BIT(16),
        TRUTH_EDITED = BIT(17),
        TRUTH_DISCONNECTED = BIT(18),
        TRUTH_DEPARTED = BIT(19),
        TRUTH_DEFINITION_LOST = BIT(20),
        TRUTH_UNGUARDED = BIT(21),
        TRUTH_UNSETTLED = BIT(22),
        TRUTH_RESET = BIT(23),
        TRUTH_REQUEST_ENDS = BIT(24),
        TRUTH_NOT_ONLY_HOST = BIT(25),
        TRUTH_REFUSED_FOR_LONG = BIT(26),
        TRUTH_REVERTED = BIT(27),
} Truth;

const char *violation_name(Violation violation) {
        static const char *const names[_VIOLATION_MAX] = { "second instance",
                "resume from an outdated image", "lost restart", "start after a later stop",
                "start after off", "lookup of a locked domain", "false cause", "futile call",
                "needless delay", "start during a repair", "late reply", "false \"fenced\"" };

        return names[violation];
}

/* entered: the gaps of the attempt or the record that the violation comes from. */
static void violate_in(Host *h, Gaps entered, Violation violation, const char *why) {
        World *w = h->world;

        if (w->is_over)
                return;
        trace(h, "VIOLATION: %s: %s", violation_name(violation), why);
        w->explaining_gap = gaps_explain(entered, violation);
        w->is_over = w->has_failed = true;
        w->violation = violation;
        w->why = why;
}

void violate(Host *h, Violation violation, const char *why) {
        violate_in(h, 0, violation, why);
}

static unsigned when(bool condition, Truth truth) {
        return condition ? truth : 0;
}

static unsigned truths_of(const Host *h) {
        const World *w = h->world;
        const HeldStart *held = &h->record;
        ImageState image = image_judge(&h->image);
        bool is_connected = w->site == SITE_CONNECTED;
        bool is_automatic = held_is_automatic(held), is_elsewhere = false;
        /* Without the hook, nothing shows what has become of an unanswered attempt. */
        bool is_late = world_now(w) + LAST_START_USEC >= h->wish.reply_usec ||
                       (!w->has_hook && h->wish.lacks_answer);
        bool is_edited = h->edited_usec > held->accepted_usec;

        for (const Host *other = w->hosts; other < w->hosts + w->n_hosts; other++)
                if (other != h && (has_qemu(other) || other->started_usec > held->accepted_usec))
                        is_elsewhere = true;
        return when(!libvirt_answers(h), TRUTH_NO_LIBVIRT) |
               when(h->phase != PHASE_OFF || has_qemu(h), TRUTH_BUSY) |
               when(lasts(h, h->phantom_until), TRUTH_PHANTOM) |
               when(lasts(h, h->failing_until), TRUTH_FAILING) |
               when(is_connected && !h->gate_is_open, TRUTH_GATE_CLOSED) |
               when(gate_holds(h), TRUTH_GATE_HOLDS) | when(image == IMAGE_OUTDATED, TRUTH_OUTDATED) |
               when(lasts(h, h->image_stays_until), TRUTH_IMAGE_STAYS) |
               when(image == IMAGE_IN_DOUBT, TRUTH_IN_DOUBT) |
               when(held->kind == HELD_RESTART && h->image.doubt_usec >= held->accepted_usec,
                       TRUTH_MAY_BE_OFF) |
               when(is_locked_by_peer(h), TRUTH_LOCKED) | when(is_elsewhere, TRUTH_ELSEWHERE) |
               when(is_automatic && h->was_seen_elsewhere, TRUTH_SEEN_ELSEWHERE) |
               when(held->kind == HELD_AUTOSTART && !h->has_autostart, TRUTH_NO_AUTOSTART) |
               when(!w->is_transient && h->definition != DEFINITION_STORED, TRUTH_UNDEFINED) |
               when(h->definition == DEFINITION_NAMESAKE, TRUTH_REPLACED) |
               when(held->permit == PERMIT_KILL && h->wish.reply_usec == 0, TRUTH_TOO_LATE) |
               when(held->permit == PERMIT_KILL && h->wish.reply_usec != 0 && is_late, TRUTH_REQUEST_ENDS) |
               when(is_edited && w->site != SITE_ONLY_HOST, TRUTH_EDITED) |
               when(held->permit == PERMIT_ONLY_HOST && w->is_shared && w->site != SITE_ONLY_HOST,
                       TRUTH_NOT_ONLY_HOST) |
               when(!is_automatic && h->wish.first_failed_usec != 0 &&
                               !lasts(h, h->wish.first_failed_usec + REPAIR_USEC),
                       TRUTH_REFUSED_FOR_LONG) |
               when(!is_connected && h->wish.had_peers && !is_automatic, TRUTH_DISCONNECTED) |
               when(h->has_departed, TRUTH_DEPARTED) |
               when(h->reverted_usec > held->accepted_usec, TRUTH_REVERTED) |
               when(w->is_transient && !h->has_kept_definition, TRUTH_DEFINITION_LOST) |
               when(is_automatic && (!is_connected || h->gate_is_overridden), TRUTH_UNGUARDED) |
               when(lasts(h, h->settled_usec), TRUTH_UNSETTLED);
}

void note_new_round(Host *h) {
        h->starter.gaps = h->starter.ever = 0;
        h->starter.always = ~0U;
        h->starter.has_moved_image = false;
}

void note_answer(Host *h, StartResult result) {
        if (h->wish.id != h->starter.held.id)
                return;
        h->wish.lacks_answer = result == START_RESULT_UNANSWERED;
        if (result == START_RESULT_REFUSED || result == START_RESULT_HELD_BACK)
                h->wish.refused_usec = world_now(h->world);
        if (result == START_RESULT_REFUSED)
                h->wish.first_refused_usec = h->wish.first_refused_usec ?: world_now(h->world);
        if (result == START_RESULT_REFUSED || result == START_RESULT_INTERRUPTED)
                h->wish.first_failed_usec = h->wish.first_failed_usec ?: world_now(h->world);
}

/* A host has no lock of its own, so only a third one can lose the lock of another. */
void note_release(Host *h) {
        World *w = h->world;

        for (Host *other = w->hosts; other < w->hosts + w->n_hosts && w->n_hosts > 2; other++) {
                if (other == h)
                        continue;
                if (other->starter.facts.peers == START_PEERS_GRANT &&
                        other->starter.state != STARTER_LOCK_PEERS)
                        gap_enter_attempt(other, GAP_FOREIGN_RELEASE);
                else if (other->record.kind != HELD_NONE && other->record.permit == PERMIT_LOCK &&
                         other->wish.n_attempts == 0)
                        other->wish.lock_gaps |= gap_enter(other, GAP_FOREIGN_RELEASE);
        }
}

void note_stop(Host *h) {
        World *w = h->world;
        /* The rule itself has to cope with its own attempt that way. */
        bool is_covered =
                !w->has_hook && h->call.record_id == h->record.id && h->record.permit == PERMIT_KILL;

        for (Host *other = w->hosts; other < w->hosts + w->n_hosts; other++) {
                if ((other != h && w->site != SITE_CONNECTED) ||
                        h->launched_usec <= other->wish.accepted_usec)
                        continue;
                bool is_noted = h->started_usec >= h->launched_usec;
                bool is_done =
                        other == h && h->report.id == h->wish.id && h->report.stage == START_STAGE_DONE;
                bool is_pending = other->record.kind != HELD_NONE || other->stored.kind != HELD_NONE ||
                                  other->queued.exists;

                other->wish.was_stopped = true;
                if (is_pending && !is_noted && !is_covered && !is_done)
                        other->wish.gaps |= gap_enter(other, GAP_UNNOTED);
                else if (is_pending && is_noted && other == h && h->was_noted_in_attempt &&
                         h->wish.n_attempts > 0 &&
                         (h->call.record_id != h->wish.id || h->call.number != h->wish.n_attempts))
                        h->wish.gaps |= gap_enter(h, GAP_TAKEN_FOR_OURS);
                else if (is_noted)
                        other->wish.has_noted_stop = true;
        }
}

void check_host(Host *h) {
        static const unsigned harmless =
                TRUTH_BUSY | TRUTH_GATE_CLOSED | TRUTH_UNSETTLED | TRUTH_OUTDATED | TRUTH_DISCONNECTED;
        Wish *wish = &h->wish;

        if (h->record.kind == HELD_NONE)
                return;
        unsigned truths = truths_of(h);
        wish->truths |= truths;
        h->starter.ever |= truths;
        h->starter.always &= truths;
        /* The start lock serves for one attempt. */
        unsigned n_tolerated = h->record.permit == PERMIT_LOCK ? 0 : 1;
        if (h->record.permit != PERMIT_NONE && !wish->has_run && !(wish->truths & ~harmless) &&
                wish->n_interruptions <= n_tolerated && wish->refused_usec == 0 &&
                !wish->was_starter_killed && !lasts(h, wish->accepted_usec + PROMPT_USEC))
                violate(h, VIOLATION_DELAY, "nothing hinders the start, but the guest does not run");
}

/* The start counts as done, although the guest has not run. */
static void check_early_finish(Host *h) {
        Gaps entered = 0;

        if ((h->wish.lacks_answer || h->wish.n_attempts == 0 || h->started_usec < h->boot_usec) &&
                h->started_usec > h->wish.accepted_usec)
                entered = gap_enter(h, GAP_FAILED_UNANSWERED);
        else if (h->started_usec < h->boot_usec && h->started_usec + 1 == h->wish.accepted_usec)
                entered = gap_enter(h, GAP_STANDBY_RESET);
        if (!has_qemu(h))
                violate_in(h, entered, VIOLATION_LOST_RESTART,
                        "the start counts as done, but the guest has not run");
        else if (h->phase <= PHASE_LAUNCH)
                violate_in(h, entered, VIOLATION_LOST_RESTART,
                        "the start counts as done, but libvirt has not finished it");
}

void check_step(Host *h, StartStep step) {
        static const unsigned needs[_START_CAUSE_MAX] = {
                [START_CAUSE_TOO_EARLY] = TRUTH_UNSETTLED,
                [START_CAUSE_CLEANUP] = TRUTH_BUSY,
                [START_CAUSE_HOOK_RUNS] = TRUTH_BUSY,
                [START_CAUSE_IN_PROGRESS] = TRUTH_BUSY,
                [START_CAUSE_NO_QEMU] = TRUTH_PHANTOM | TRUTH_BUSY,
                [START_CAUSE_GATE_CLOSED] = TRUTH_GATE_CLOSED,
                [START_CAUSE_IMAGE_STAYS] = TRUTH_IMAGE_STAYS,
                [START_CAUSE_IMAGE_IN_DOUBT] = TRUTH_IN_DOUBT,
                [START_CAUSE_MAY_BE_OFF] = TRUTH_MAY_BE_OFF,
                [START_CAUSE_LOCKED] = TRUTH_LOCKED,
                [START_CAUSE_ELSEWHERE] = TRUTH_ELSEWHERE,
                [START_CAUSE_SEEN_ELSEWHERE] = TRUTH_SEEN_ELSEWHERE,
                [START_CAUSE_NO_AUTOSTART] = TRUTH_NO_AUTOSTART,
                [START_CAUSE_UNDEFINED] = TRUTH_UNDEFINED,
                [START_CAUSE_REPLACED] = TRUTH_REPLACED,
                [START_CAUSE_TOO_LATE] = TRUTH_TOO_LATE,
                [START_CAUSE_EDITED] = TRUTH_EDITED,
                [START_CAUSE_DISCONNECTED] = TRUTH_DISCONNECTED,
                [START_CAUSE_DEPARTED] = TRUTH_DEPARTED,
                [START_CAUSE_DEFINITION_LOST] = TRUTH_DEFINITION_LOST,
                [START_CAUSE_REQUEST_ENDED] = TRUTH_REQUEST_ENDS,
                [START_CAUSE_NOT_ONLY_HOST] = TRUTH_NOT_ONLY_HOST,
                [START_CAUSE_REFUSED] = TRUTH_REFUSED_FOR_LONG,
                [START_CAUSE_REVERTED] = TRUTH_REVERTED,
        };
        static const unsigned of_refusal = TRUTH_BUSY | TRUTH_FAILING | TRUTH_REFUSED_FOR_LONG;
        const Starter *s = &h->starter;

        check_host(h);
        if (needs[step.cause] != 0 &&
                !((step.kind == START_STEP_DROP ? h->wish.truths : s->ever) & needs[step.cause]))
                violate(h, step.kind == START_STEP_DROP ? VIOLATION_LOST_RESTART : VIOLATION_FALSE_CAUSE,
                        start_cause_text(step.cause));
        if (step.cause == START_CAUSE_REFUSED && !(h->wish.truths & ~of_refusal) &&
                h->wish.n_interruptions == 0 && h->failing_until < h->wish.first_failed_usec + ACCEPTED_USEC)
                violate(h, VIOLATION_LOST_RESTART, "libvirt would have accepted it within the minute");
        if (step.kind == START_STEP_ATTEMPT && !held_is_automatic(&s->held) &&
                h->wish.first_refused_usec != 0 && !lasts(h, h->wish.first_refused_usec + REPAIR_USEC))
                violate(h, VIOLATION_START_DURING_REPAIR, "libvirt has refused it more than a minute ago");
        if (step.kind == START_STEP_FINISH && !h->wish.has_run)
                check_early_finish(h);
        if ((start_cause_class(step.cause) == START_IS_GIVEN_UP ||
                    start_cause_class(step.cause) == START_WAITS_LONG) &&
                h->phase == PHASE_RUNNING && s->progress.stage != START_STAGE_DROPPED &&
                h->launched_usec < s->observed_usec)
                violate(h, VIOLATION_FALSE_CAUSE, "the start is held or given up, but the guest runs");
        if (step.kind == START_STEP_SET_ASIDE && s->has_moved_image)
                violate(h, VIOLATION_FUTILE_CALL, "an image is set aside again without a pause");
        if (step.kind == START_STEP_ATTEMPT && step.expiry_usec != 0 &&
                step.expiry_usec < host_clock(h) + REACH_HOOK_USEC)
                violate(h, VIOLATION_FUTILE_CALL, "the lease cannot last until the hook");
        if (step.kind == START_STEP_ASK_PEERS && s->always & (TRUTH_GATE_CLOSED | TRUTH_LOCKED))
                violate(h, VIOLATION_FUTILE_CALL, "a host that cannot start the guest locks its peers");
        if (step.kind == START_STEP_WAIT && step.cause == START_CAUSE_PEERS && s->always & TRUTH_UNGUARDED)
                violate(h, VIOLATION_DELAY, "an automatic start waits for peers that it has to do without");
}

/* No observation can rule out a lock that is taken after it. */
static void check_lock(Host *h) {
        if (!domain_is_locked(h) || h->locked_usec >= h->starter.observed_usec || !h->starter.is_connected)
                return;
        violate(h, VIOLATION_LOCKED_LOOKUP, "libvirt has held the lock since before the observation");
}

void check_lookup(Host *h) {
        if (h->starter.facts.daemon != START_DAEMON_ANSWERS)
                violate(h, VIOLATION_FUTILE_CALL, "a lookup without a connection");
        check_lock(h);
}

void check_attempt(Host *h, Call *call) {
        static const unsigned obstacles = TRUTH_PHANTOM | TRUTH_OUTDATED | TRUTH_IN_DOUBT | TRUTH_LOCKED |
                                          TRUTH_NO_AUTOSTART | TRUTH_REPLACED | TRUTH_UNSETTLED;
        const Starter *s = &h->starter;
        Wish *wish = &h->wish;

        check_lock(h);
        call->gaps = s->gaps;
        if (h->record.kind == HELD_NONE || wish->id != call->record_id)
                return;
        check_host(h);
        call->number = ++wish->n_attempts;
        call->is_restart = h->record.kind == HELD_RESTART;
        call->is_under_kill = h->record.permit == PERMIT_KILL;
        if (call->number == 1 && call->expiry_usec == h->record.permit_end_usec)
                call->gaps |= wish->lock_gaps;
        call->is_unguarded =
                s->ever & TRUTH_UNGUARDED && !(s->always & (TRUTH_SEEN_ELSEWHERE | TRUTH_DEPARTED));
        if (s->always & obstacles || (call->is_automatic && s->always & TRUTH_UNDEFINED))
                violate(h, VIOLATION_FUTILE_CALL, "an attempt despite an obstacle that was there all along");
        if (s->always & TRUTH_MAY_BE_OFF && wish->truths & TRUTH_RESET)
                violate(h, VIOLATION_START_AFTER_OFF, "an off request during the reset cannot be ruled out");
        if (!lasts(h, wish->minute_usec + 60 * SEC)) {
                wish->minute_usec = world_now(h->world);
                wish->n_recent_attempts = 0;
        }
        if (!wish->was_starter_killed &&
                (++wish->n_recent_attempts > ATTEMPTS_PER_MINUTE_MAX || lasts(h, wish->refused_usec + SEC)))
                violate(h, VIOLATION_FUTILE_CALL, "the attempts follow each other too fast");
}

/* The gaps of an instance's own start, and of the record that it was for. */
static Gaps gaps_of_call(const Host *h) {
        bool is_misled = h->call.record_id == h->wish.id && !h->wish.has_noted_stop;

        return h->call.gaps | (is_misled ? h->wish.gaps : 0);
}

void check_launch(Host *h) {
        World *w = h->world;
        Call *call = &h->call;
        bool is_ours = call->record_id != 0;
        uint64_t expiry_usec =
                h->lease.expiry_usec > call->expiry_usec ? h->lease.expiry_usec : call->expiry_usec;

        /* The worker allows for a launch that follows the last check promptly. */
        bool is_prompt = call->is_under_kill && host_clock(h) < call->checked_usec + START_LAUNCH_USEC;

        if (call->is_under_kill && call->expiry_usec < expiry_usec)
                expiry_usec = call->expiry_usec;
        if (is_ours && call->checked_usec < expiry_usec && host_clock(h) >= expiry_usec && !is_prompt)
                call->gaps |= gap_enter(h, GAP_LATE_LAUNCH);
        Gaps own = gaps_of_call(h), crossing = 0;
        /* A single host relies on its kill. */
        uint64_t informed_usec =
                is_ours && w->site != SITE_CONNECTED ? h->wish.accepted_usec : call->began_usec;
        bool is_second = w->runs_outside, is_unguarded = call->is_unguarded;
        for (const Host *other = w->hosts; other < w->hosts + w->n_hosts; other++) {
                is_second = is_second || has_qemu(other);
                is_unguarded = is_unguarded || (has_qemu(other) && other->call.is_unguarded);
                /* This start could not know of a QEMU that was launched since. */
                if (has_qemu(other) && other->launched_usec >= informed_usec)
                        crossing |= other->call.gaps;
        }
        bool is_unwanted = is_ours && call->record_id == h->wish.id &&
                           (h->wish.was_stopped || h->wish.was_switched_off);
        bool was_fenced_meanwhile = h->image.saved_usec != 0 && h->fenced_usec >= call->began_usec;
        if (((is_second || is_unwanted) && is_unguarded) || (was_fenced_meanwhile && call->is_unguarded))
                w->is_over = true;
        if (is_second)
                violate_in(h, own | crossing, VIOLATION_SECOND_INSTANCE, "the guest has a QEMU already");
        if (call->is_under_kill && own == 0 && world_now(w) > h->secret_until)
                violate(h, VIOLATION_SECOND_INSTANCE, "the guest may have been started elsewhere by now");
        if (is_unwanted && h->wish.was_switched_off)
                violate_in(h, own, VIOLATION_START_AFTER_OFF,
                        "an off request has succeeded after the record was accepted");
        if (is_unwanted)
                violate_in(h, own, VIOLATION_START_AFTER_STOP,
                        "the guest was stopped on purpose after the record was accepted");
        if (call->is_restart && call->record_id == h->wish.id && h->reverted_usec > h->wish.accepted_usec)
                violate_in(h, own, VIOLATION_START_AFTER_STOP,
                        "the guest was reverted after the record was accepted");
        if (is_ours && h->image.saved_usec != 0 && h->image.saved_usec <= h->fenced_usec &&
                !h->world->is_over)
                violate_in(h, own, VIOLATION_OUTDATED_IMAGE, "the guest was fenced after it was saved");
}

void check_standby(Host *h) {
        bool is_open = h->record.kind != HELD_NONE && h->record.id == h->call.record_id;

        /* A later record serves as well. */
        if (!h->was_killed_by_mistake || h->wish.was_cancelled || h->wish.id != h->call.record_id)
                return;
        violate_in(h, is_open || h->wish.was_starter_killed ? gap_enter(h, GAP_NO_STANDBY) : 0,
                VIOLATION_LOST_RESTART, "libvirt has killed the new QEMU, and no record repeats the start");
}

void check_reset(Host *h) {
        h->wish.truths |= TRUTH_RESET;
        h->wish.has_run = h->wish.has_run || h->phase == PHASE_STARTED_AFTER;
        h->wish.refused_usec = h->wish.minute_usec = h->wish.first_failed_usec = h->wish.first_refused_usec =
                0;
        if (h->stored.kind != HELD_NONE && h->wish.has_run && h->started_usec < h->wish.accepted_usec)
                h->wish.gaps |= gap_enter(h, GAP_UNNOTED);
        if (h->record.kind != HELD_RESTART || h->wish.has_run)
                return;
        /* An earlier record serves as well, unless its instance has run. */
        if (h->stored.kind != HELD_NONE &&
                (h->stored.id == h->record.id || h->started_usec < h->stored.accepted_usec)) {
                h->wish.id = h->stored.id;
                h->wish.had_peers =
                        h->wish.had_peers || h->stored.permit == PERMIT_NONE ||
                        h->stored.permit == PERMIT_LOCK ||
                        (h->stored.permit == PERMIT_DISKS && h->stored.permit_end_usec != UINT64_MAX);
                return;
        }
        /* It ends with its request, which has had no reply. What is stored belongs to an instance that has run. */
        if (h->record.permit == PERMIT_KILL) {
                h->wish.has_run = true;
                return;
        }
        violate_in(h, gap_enter(h, GAP_UNSTORED), VIOLATION_LOST_RESTART, "the record was only in /run");
}

/* check_step() has judged each record that the starter has closed. */
void check_end(World *w) {
        bool is_quiet = world_now(w) >= w->calm_usec;

        for (Host *h = w->hosts; h < w->hosts + w->n_hosts; h++) {
                if (h->record.kind != HELD_NONE && world_now(w) > w->calm_usec + RECOVERY_USEC)
                        violate(h, VIOLATION_LOST_RESTART,
                                "the record still waits, long after the last fault");
                is_quiet = is_quiet && h->is_up && h->record.kind == HELD_NONE && !is_starting(h) &&
                           !h->queued.exists && !h->intent.is_unfinished && !h->intent.holder;
        }
        w->is_over = w->is_over || is_quiet || world_now(w) > w->calm_usec + 2 * RECOVERY_USEC;
}
