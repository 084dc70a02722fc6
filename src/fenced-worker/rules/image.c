/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "rules/image.h"

#include "rules/domain.h"
#include "rules/migration.h"

/* The writes come last. They can take as long as the storage is away, and the end of the instance must be on record by then. */
static KillStep succeed(const Deciding *d) {
        assert(d->progress.finding != FINDING_NONE && d->progress.proof != PROOF_NONE);
        Cause cause =
                d->progress.doubt == DOUBT_SPLIT_BRAIN ? CAUSE_SPLIT_BRAIN : domain_write_obstacle(d->e);

        return cause != CAUSE_NONE ? fail(d, cause) : step_because(d, STEP_SUCCEED, CAUSE_NONE);
}

KillStep image_note_fence(Deciding *d) {
        return step_into(d, STEP_NOTE_FENCE, KILL_AFTER_NOTE);
}

/* No restore begins before libvirt has cleaned up, and the hook refuses a later one. This spares the usual fence a second fenced-change. */
static bool note_is_in_time(Evaluation *e) {
        return emulator(e) == EMULATOR_EXITED && fact_markers(e).hook_is_active;
}

/* The PID file was read before the image, so a restore may have completed in between. */
static bool may_be_restored(Evaluation *e) {
        return emulator_exists(emulator(e)) ? emulator(e) == EMULATOR_INCOMING
                                            : fact_processes(e) == PROCESSES_RUNNING;
}

KillStep image_after_note(Deciding *d) {
        /* A save has escaped the files, and its restore may have begun before the note. */
        if (d->progress.finding == FINDING_TERMINATED && !note_is_in_time(d->e) &&
                (fact_image_file(d->e) == PRESENCE_YES || may_be_restored(d->e)))
                return image_clear(d);
        return outcome(d) == OUTCOME_DONE || fact_image_file(d->e) == PRESENCE_NO
                       ? succeed(d)
                       : fail(d, CAUSE_FENCE_NOT_NOTED);
}

/* A save pauses the domain, and libvirt reports its image only when the job ends, which can be after a destroy has returned. The file is
 * there from the beginning. */
static bool may_have_unreported_image(const Deciding *d) {
        Condition condition = (Condition) d->progress.condition;

        if (d->progress.finding != FINDING_TERMINATED || condition_is_shut_off(condition))
                return false;
        bool may_have_paused =
                !condition_is_running(condition) || events(d)->has_paused || events(d)->are_missing;
        return may_have_paused && fact_is_persistent(d->e) != PRESENCE_NO;
}

KillStep image_clear(Deciding *d) {
        Evaluation *e = d->e;

        d->progress.stage = KILL_CLEARING;
        if (!libvirt_answers(e))
                return fail(d, CAUSE_NO_LIBVIRT);
        if (fact_libvirt(e).lookup == LOOKUP_NOT_FOUND)
                return succeed(d);
        Presence image = may_have_unreported_image(d) ? PRESENCE_YES : fact_image(e);
        /* Without the hook, a noted fence does not cover a file that libvirt has yet to report. */
        if (image == PRESENCE_NO && is_local_qemu(e) && !fact_markers(e).hook_is_active &&
                fact_image_file(e) == PRESENCE_YES)
                image = PRESENCE_YES;
        if (image == PRESENCE_UNKNOWN)
                return fail(d, CAUSE_IMAGE_REMAINS);
        /* libvirt reports a cached flag, but restores whatever file it finds. */
        if (image == PRESENCE_NO)
                return step_into(d, STEP_NOTE_FENCE, KILL_CONFIRMING);
        if (!e->facts->is_granted)
                return step_into(d, STEP_GRANT, KILL_AFTER_GRANT);
        d->progress.condition = CONDITION_SHUT_OFF;
        return step_into(d, STEP_SET_ASIDE, KILL_AFTER_SET_ASIDE);
}

KillStep image_after_set_aside(Deciding *d) {
        if (outcome(d) != OUTCOME_DONE && outcome(d) != OUTCOME_NEEDLESS)
                return fail(d, CAUSE_IMAGE_REMAINS);
        d->progress.stage = outcome(d) == OUTCOME_DONE ? KILL_CONFIRMING_REMOVAL : KILL_CONFIRMING;
        return image_confirm(d);
}

/* A domain that was restored meanwhile may also have migrated. */
static bool has_left_since(const Deciding *d) {
        if (d->request->is_exclusive || d->progress.doubt != DOUBT_NONE)
                return false;
        Cause cause = domain_departure(d->e, true);
        return cause != CAUSE_NONE && cause != CAUSE_LOG_UNKNOWN;
}

KillStep image_confirm(Deciding *d) {
        bool has_removed = d->progress.stage == KILL_CONFIRMING_REMOVAL;
        Evaluation *e = d->e;
        KillStep step;

        if (!libvirt_answers(e))
                return image_clear(d);
        if (fact_libvirt(e).lookup == LOOKUP_NOT_FOUND)
                return succeed(d);
        Condition condition = fact_condition(e);
        if (condition_is_shut_off(condition)) {
                bool was_saved_again = (condition == CONDITION_SHUT_OFF_SAVED || events(d)->are_missing) &&
                                       fact_image(e) != PRESENCE_NO;

                /* An instance that was restored meanwhile may have left processes. */
                Cause cause = is_local_qemu(e) ? domain_exit_obstacle(e) : CAUSE_NONE;
                if (cause != CAUSE_NONE)
                        return fail(d, cause);
                if (has_left_since(d))
                        return fail_elsewhere(d, CAUSE_MAY_HAVE_LEFT);
                return has_removed || was_saved_again ? image_clear(d) : succeed(d);
        }
        if (!condition_is_active(condition))
                return fail(d, domain_locate(e).cause);
        if (!migration_settles_without_abort(d, &step))
                return step;
        bool is_new_boot = is_local_qemu(e) ? emulator(e) == EMULATOR_BOOTED : !has_removed;
        return is_new_boot ? succeed(d) : begin(d, KILL_AFTER_BEGIN);
}

KillStep image_clear_found_off(Deciding *d, Finding finding) {
        d->progress.finding = (uint8_t) finding;
        d->progress.proof =
                is_local_qemu(d->e) || finding == FINDING_SUPERSEDED ? PROOF_NO_PROCESS : PROOF_STATE;
        d->progress.settling_usec = 0;
        return libvirt_answers(d->e) ? image_clear(d) : image_note_fence(d);
}
