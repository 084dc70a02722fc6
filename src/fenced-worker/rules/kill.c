/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "rules/kill.h"

#include "rules/domain.h"
#include "rules/image.h"
#include "rules/migration.h"
#include "rules/target.h"

/* A guest that runs on two hosts is assumed to be noticed within this time. */
#define NOTICED_USEC (600 * USEC_PER_SEC)

static KillStep after_begin(Deciding *d, KillStage next) {
        if (outcome(d) != OUTCOME_DONE)
                return fail(d, CAUSE_NO_GRANT);
        d->progress.stage = (uint8_t) next;
        return target_end(d);
}

/* A request refers to the instance that existed when it was received. A restore or a migration continues an instance.
 *
 * A later boot shows that the requested instance has terminated. That proves that the guest was off only if no other host can run the domain,
 * or if the boot is the restart of a reboot, which rests on the same evidence as a repeated reply: the start lock, or a kill that nobody had
 * been told of. Any other instance is killed, as the requester's next attempt would do. */
static bool is_superseded(Evaluation *e) {
        if (emulator(e) != EMULATOR_BOOTED || !fact_pid_file(e).is_later)
                return false;
        return e->site->is_only_host || fact_pid_file(e).is_restart || fact_has_local_storage(e);
}

/* Any call that needs an ordinary thread of libvirtd belongs here, before the grant: without an answer, the job does without libvirt. */
static bool is_quiet(Evaluation *e) {
        if (!emulator_exists(emulator(e)) || !target_looks_quiet(e))
                return false;
        const StatusFacts status = fact_status(e);
        return status.activity == ACTIVITY_QUIET && status.pid == fact_pid_file(e).pid &&
               fact_image(e) == PRESENCE_NO;
}

static KillStep examine_active(Deciding *d) {
        KillStep step;

        if (!migration_settles_without_abort(d, &step))
                return step;
        if (is_superseded(d->e))
                return image_clear_found_off(d, FINDING_SUPERSEDED);
        return begin(d, is_quiet(d->e) ? KILL_AFTER_QUIET_BEGIN : KILL_AFTER_BEGIN);
}

static KillStep examine_running_without_libvirt(Deciding *d) {
        Evaluation *e = d->e;
        Cause cause = domain_image_obstacle(e);

        if (cause == CAUSE_NONE)
                cause = target_signal_obstacle(e, emulator_exists(emulator(e)) ? fact_pid_file(e).pid : 0);
        if (cause != CAUSE_NONE)
                return fail(d, cause);
        return is_superseded(e) ? image_clear_found_off(d, FINDING_SUPERSEDED)
                                : begin(d, KILL_AFTER_QUIET_BEGIN);
}

static KillStep examine_off(Deciding *d, Knowledge knowledge) {
        Evaluation *e = d->e;
        bool is_defined =
                (libvirt_answers(e) ? (Lookup) fact_libvirt(e).lookup : fact_definition(e)) == LOOKUP_FOUND;
        Cause cause = is_defined && !libvirt_answers(e) ? domain_image_obstacle(e) : CAUSE_NONE;

        if (cause != CAUSE_NONE)
                return fail(d, cause);
        return image_clear_found_off(
                d, knowledge.cause == CAUSE_OWN_KILL ? FINDING_ALREADY_FENCED : FINDING_ALREADY_OFF);
}

static KillStep examine(Deciding *d) {
        Evaluation *e = d->e;

        if (e->site->method == PROOF_UNAVAILABLE)
                return fail(d, CAUSE_NO_PROOF_METHOD);
        if (condition_is_active(fact_condition(e)))
                return examine_active(d);
        if (!libvirt_answers(e))
                domain_read_image(e);
        const Knowledge knowledge =
                domain_assess(e, d->request->is_exclusive ? PURPOSE_EXCLUSIVE : PURPOSE_FENCE);
        /* libvirt has given up on a process. Its exit says nothing about other hosts, where the domain may have been started as soon as
         * libvirt reported it as off. */
        if (knowledge.cause == CAUSE_LEFTOVER || knowledge.cause == CAUSE_EXITING)
                return wait_because(d, knowledge.cause);
        switch (knowledge.standing) {
        case STANDING_RUNNING:
                return examine_running_without_libvirt(d);
        case STANDING_OFF:
                return examine_off(d, knowledge);
        case STANDING_ELSEWHERE:
                return fail_elsewhere(d, knowledge.cause);
        case STANDING_UNDEFINED:
                return step_because(d, STEP_FAIL_UNDEFINED, knowledge.cause);
        default:
                return fail(d, knowledge.cause);
        }
}

KillStep kill_decide(Evaluation *e, const KillRequest *request, KillProgress progress, uint64_t now_usec) {
        Deciding deciding = { e, request, progress, now_usec }, *d = &deciding;

        switch ((KillStage) progress.stage) {
        case KILL_EXAMINING:
                return examine(d);
        case KILL_AFTER_BEGIN:
                return after_begin(d, KILL_ORDERED);
        case KILL_AFTER_QUIET_BEGIN:
                return after_begin(d, KILL_QUIET);
        case KILL_ORDERED:
        case KILL_QUIET:
                return target_end(d);
        case KILL_AFTER_ABORT:
                return target_after_abort(d);
        case KILL_AFTER_DESTROY:
                return target_after_destroy(d);
        case KILL_AFTER_AWAIT_STOP:
                return target_after_await_stop(d);
        case KILL_AFTER_SIGNAL:
                return target_after_signal(d);
        case KILL_NOTING:
                return image_note_fence(d);
        case KILL_AFTER_NOTE:
                return image_after_note(d);
        case KILL_AFTER_GRANT:
                return outcome(d) == OUTCOME_DONE ? image_clear(d) : fail(d, CAUSE_NO_GRANT);
        case KILL_CLEARING:
                return image_clear(d);
        case KILL_AFTER_SET_ASIDE:
                return image_after_set_aside(d);
        default:
                assert(progress.stage == KILL_CONFIRMING || progress.stage == KILL_CONFIRMING_REMOVAL);
                return image_confirm(d);
        }
}

StoredProgress kill_progress_store(const KillProgress *progress) {
        bool is_quiet = progress->stage == KILL_QUIET || progress->stage == KILL_AFTER_QUIET_BEGIN;

        return (StoredProgress){ is_quiet ? KILL_QUIET : KILL_ORDERED, progress->doubt, progress->origin };
}

KillProgress kill_progress_resume(StoredProgress stored) {
        return (KillProgress){ .stage = stored.stage == KILL_QUIET ? KILL_QUIET : KILL_ORDERED,
                .doubt = stored.doubt < _DOUBT_MAX ? stored.doubt : DOUBT_UNDECIDED,
                .origin = stored.origin < _ORIGIN_MAX ? stored.origin : ORIGIN_UNKNOWN };
}

WorkerMigration kill_migration(const KillProgress *progress, uint64_t age_usec) {
        if (progress->finding != FINDING_TERMINATED)
                return WORKER_MIGRATION_NONE;
        if (progress->doubt == DOUBT_SPLIT_BRAIN)
                return WORKER_MIGRATION_RECENT;
        if (progress->origin == ORIGIN_BOOT)
                return WORKER_MIGRATION_NONE;
        return age_usec > NOTICED_USEC ? WORKER_MIGRATION_OLD : WORKER_MIGRATION_RECENT;
}

const char *proof_to_string(Proof proof) {
        static const char *const names[_PROOF_MAX] = { "", "pidfd", PROOF_SIGNAL_NAME, "state",
                "no-process" };

        assert(proof < _PROOF_MAX);
        return names[proof];
}

/* A guest's target can only come back through us, and "on" waits. Anyone else may run virsh next, or start the domain on another host. */
uint64_t kill_reply_time(const FenceRequest *request, const IntentRecord *last) {
        bool is_guest = requester_uuid(&request->requester)[0] || request->requester.port[0] ||
                        request->requester.cid > 0;
        bool libvirt_has_answered = streq(last->proof, proof_to_string(PROOF_PIDFD));

        if (is_guest || fence_request_wish(request) != ACTION_OFF || !libvirt_has_answered || last->started)
                return 0;
        return last->dead_usec + CLEANUP_WAIT_USEC;
}
