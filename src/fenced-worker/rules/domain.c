/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "rules/domain.h"
#include "qemu/stop-rule.h"

#include <assert.h>

static Knowledge known(Standing standing, Cause cause) {
        return (Knowledge){ standing, cause };
}

static Knowledge unknown(Cause cause) {
        return known(STANDING_UNKNOWN, cause);
}

Cause domain_write_obstacle(Evaluation *e) {
        static const Cause causes[N_WRITES] = {
                [WRITES_UNKNOWN] = CAUSE_WRITES_UNKNOWN,
                [WRITES_PENDING] = CAUSE_WRITES_PENDING,
                [WRITES_ENDED] = CAUSE_NONE,
        };

        return is_local_qemu(e) ? causes[fact_writes(e)] : CAUSE_NONE;
}

/* For a domain without a process. */
static Knowledge confirm_by_writes(Evaluation *e) {
        Cause cause = domain_write_obstacle(e);

        return cause != CAUSE_NONE ? unknown(cause) : known(STANDING_STOPPED, CAUSE_NONE);
}

/* libvirt 9.0 reports a successful destroy while the process is stuck in the kernel, and may still write to the disk. */
static Knowledge confirm_by_processes(Evaluation *e) {
        if (!is_local_qemu(e))
                return known(STANDING_STOPPED, CAUSE_NONE);
        switch (fact_processes(e)) {
        case PROCESSES_NONE:
                return confirm_by_writes(e);
        case PROCESSES_RUNNING:
                return known(STANDING_RUNNING, CAUSE_LEFTOVER);
        case PROCESSES_EXITING:
                return unknown(CAUSE_EXITING);
        default:
                return unknown(CAUSE_PROCESSES_UNKNOWN);
        }
}

/* If libvirtd dies while it prepares a start or a migration, the domain stays "paused" for ever, without a process. */
static bool has_lost_qemu(Evaluation *e) {
        if (!is_local_qemu(e) || !condition_is_paused(fact_condition(e)))
                return false;
        const PidFileFacts pid_file = fact_pid_file(e);
        return !emulator_exists((Emulator) pid_file.emulator) && pid_file.has_old_status &&
               fact_processes(e) == PROCESSES_NONE;
}

static Knowledge locate_by_libvirt(Evaluation *e) {
        Condition condition = fact_condition(e);

        if (condition_is_shut_off(condition))
                return confirm_by_processes(e);
        if (!condition_is_active(condition))
                return unknown(CAUSE_STATE_UNKNOWN);
        return has_lost_qemu(e) ? unknown(CAUSE_NO_QEMU) : known(STANDING_RUNNING, CAUSE_NONE);
}

/* Without libvirt, for a domain without a process. A start shows in no file of libvirt until the site's hooks have returned. */
static Cause start_obstacle(Evaluation *e) {
        if (fact_start(e) != PRESENCE_NO)
                return CAUSE_MAY_BE_STARTING;
        const StatusFacts status = fact_status(e);
        bool is_cleaning_up = status.exists == PRESENCE_YES || status.is_being_destroyed;
        return is_cleaning_up || fact_daemon_answers(e) == PRESENCE_NO ? CAUSE_NONE : CAUSE_LIBVIRT_BUSY;
}

static Knowledge locate_by_files(Evaluation *e) {
        /* The PID file is read before the status. Otherwise:
         * 1. The status shows a quiet domain.
         * 2. A migration or a save begins and completes, and QEMU exits.
         * 3. No process is found, and the outdated status hides why: the domain counts as stopped. */
        const PidFileFacts pid_file = fact_pid_file(e);
        const StatusFacts status = fact_status(e);

        /* This avoids the process table, which blocks on the command line of any hung process. */
        if (emulator_exists((Emulator) pid_file.emulator) && pid_file.pid == status.pid)
                return known(STANDING_RUNNING, CAUSE_NONE);
        /* start_obstacle() needs this fact, and it must be older than the process table. Otherwise:
         * 1. The process table has no QEMU, because a start is still in one of its hooks.
         * 2. The hook returns, and libvirt launches QEMU.
         * 3. No hook is found either, so a running domain can count as stopped. */
        (void) fact_start(e);
        Processes processes = fact_processes(e);
        if (processes == PROCESSES_RUNNING)
                return known(STANDING_RUNNING, CAUSE_NONE);
        if (processes != PROCESSES_NONE)
                return unknown(CAUSE_PROCESS_IN_DOUBT);
        if (status.exists != PRESENCE_NO && status.activity != ACTIVITY_QUIET)
                return unknown(CAUSE_NOT_QUIET);
        Cause cause = start_obstacle(e);
        return cause != CAUSE_NONE ? unknown(cause) : confirm_by_writes(e);
}

Knowledge domain_locate(Evaluation *e) {
        bool answers = libvirt_answers(e);

        if (!answers && !is_local_qemu(e))
                return unknown(CAUSE_NO_LIBVIRT);
        switch (answers ? (Lookup) fact_libvirt(e).lookup : fact_definition(e)) {
        case LOOKUP_FOUND:
                return answers ? locate_by_libvirt(e) : locate_by_files(e);
        case LOOKUP_NOT_FOUND:
                return known(STANDING_UNDEFINED, CAUSE_UNDEFINED);
        /* A domain must not get another one's requests by having its UUID as a name. */
        case LOOKUP_UUID_AS_NAME:
                return unknown(CAUSE_UUID_AS_NAME);
        case LOOKUP_AMBIGUOUS:
                return unknown(CAUSE_AMBIGUOUS);
        case LOOKUP_ERROR:
                return unknown(CAUSE_LIBVIRT_ERROR);
        default:
                return unknown(CAUSE_NO_LIBVIRT);
        }
}

static bool is_marked_as_away(Evaluation *e) {
        MigrationState state = fact_markers(e).state;

        return state == MIGRATION_OTHER_HOST || state == MIGRATION_SPLIT_BRAIN;
}

/* The hook may have been inactive when the last instance ended, even if it is active now. */
static Cause departure_in_log(Evaluation *e, bool has_arrived) {
        static const Cause causes[] = {
                [DEPARTURE_LOG_UNKNOWN] = CAUSE_LOG_UNKNOWN,
                [DEPARTURE_UNWATCHED] = CAUSE_UNWATCHED_MIGRATION,
                [DEPARTURE_CERTAIN] = CAUSE_DEPARTED,
                [DEPARTURE_NONE] = CAUSE_NONE,
        };
        const LogFacts log = fact_log(e);

        if (log.is_accounted || (log.end == LOG_END_ARRIVAL && has_arrived))
                return CAUSE_NONE;
        return causes[stop_find_departure(log.end, e->site->is_only_host, fact_markers(e).hook_is_active)];
}

Cause domain_departure(Evaluation *e, bool has_arrived) {
        if (fact_condition(e) == CONDITION_SHUT_OFF_MIGRATED)
                return CAUSE_MIGRATED;
        /* libvirt forgets that reason when it restarts, and with a transient domain. */
        if (!is_local_qemu(e))
                return CAUSE_NONE;
        /* The log is read before the markers, since the hook writes in the opposite order. Otherwise:
         * 1. The guest has left, but the hook has yet to run, so there is no marker.
         * 2. The hook marks the departure, and then records that the log is accounted for.
         * 3. departure_in_log() skips that log, and neither source shows the departure. */
        (void) fact_log(e);
        if (is_marked_as_away(e))
                return CAUSE_DEPARTED;
        if (fact_markers(e).state == MIGRATION_STOPPED_HERE)
                return CAUSE_NONE;
        /* A quiet status shows that the guest has arrived, but may be older than a migration. */
        bool was_quiet = !libvirt_answers(e) && fact_status(e).activity == ACTIVITY_QUIET;
        return departure_in_log(e, has_arrived || was_quiet);
}

bool domain_may_run_outside(Evaluation *e) {
        return e->site->has_peers && is_local_qemu(e) && is_marked_as_away(e) &&
               !fact_markers(e).is_accounted;
}

/* The hook has yet to see the end of an instance that we have killed, if libvirt has not cleaned up. */
static bool has_stopped_here_recently(Evaluation *e) {
        if (!is_local_qemu(e))
                return false;
        const MarkerFacts markers = fact_markers(e);
        if (markers.state == MIGRATION_STOPPED_HERE)
                return markers.has_stopped_recently;
        if (libvirt_answers(e) || !markers.hook_is_active)
                return false;
        const StatusFacts status = fact_status(e);
        return status.exists == PRESENCE_YES && status.pid > 0 && fact_intent(e).recent_pid == status.pid;
}

static bool was_killed_by_us(Evaluation *e) {
        LastOperation operation = (LastOperation) fact_intent(e).operation;

        return operation == LAST_OPERATION_KILL || operation == LAST_OPERATION_LOCAL_KILL;
}

/* A fact is observed only if the earlier ones leave the answer open. */
static bool counts_as_off(Evaluation *e, Purpose purpose) {
        StopFacts facts = { .is_only_host = e->site->is_only_host };

        if (!stop_counts_as_off(&facts))
                facts.has_local_disks = fact_has_local_storage(e);
        if (!stop_counts_as_off(&facts) && purpose != PURPOSE_START)
                facts.has_ended_here = has_stopped_here_recently(e);
        if (facts.has_ended_here)
                facts.corosync = fact_corosync(e);
        return stop_counts_as_off(&facts);
}

static Knowledge assess_stopped(Evaluation *e, Purpose purpose) {
        if (purpose == PURPOSE_EXCLUSIVE)
                return fact_condition(e) == CONDITION_SHUT_OFF_MIGRATED
                               ? known(STANDING_ELSEWHERE, CAUSE_MIGRATED)
                               : known(STANDING_OFF, CAUSE_NONE);
        Cause departure = domain_departure(e, false);
        if (departure != CAUSE_NONE)
                return known(STANDING_ELSEWHERE, departure);
        if (counts_as_off(e, purpose))
                return known(STANDING_OFF, CAUSE_NONE);
        /* A host with peers asks them instead. */
        if (purpose == PURPOSE_FENCE && !e->site->has_peers && was_killed_by_us(e))
                return known(STANDING_OFF, CAUSE_OWN_KILL);
        return known(STANDING_ELSEWHERE, CAUSE_SHARED);
}

/* The markers are those of the UUID that we have killed, but the log also shows a later domain with the same name. */
static bool has_namesake_left(Evaluation *e) {
        return is_local_qemu(e) && fact_markers(e).state == MIGRATION_STOPPED_HERE &&
               fact_log(e).end != LOG_END_HERE && !fact_log(e).is_accounted;
}

/* An on request can create a transient domain again after our own kill. */
static Knowledge assess_kept(Evaluation *e, Purpose purpose) {
        const Knowledge undefined = known(STANDING_UNDEFINED, CAUSE_UNDEFINED);
        LastInstance last = (LastInstance) fact_intent(e).last_instance;

        if (last < LAST_INSTANCE_KEPT || purpose > PURPOSE_STATUS)
                return undefined;
        const Knowledge here = confirm_by_processes(e);
        if (here.standing != STANDING_STOPPED)
                return here;
        if (domain_departure(e, false) != CAUSE_NONE || has_namesake_left(e))
                return undefined;
        return purpose == PURPOSE_START && last == LAST_INSTANCE_KEPT_LOCAL
                       ? known(STANDING_OFF, CAUSE_NONE)
                       : known(STANDING_ELSEWHERE, CAUSE_KILLED_SHARED);
}

/* libvirt drops a transient domain when it stops. A request that is repeated after a missed reply, or that arrives during the reboot, still
 * refers to that domain. It may have been created again since, and have left. */
static Knowledge assess_undefined(Evaluation *e, Purpose purpose) {
        const Knowledge undefined = known(STANDING_UNDEFINED, CAUSE_UNDEFINED);
        LastOperation operation = (LastOperation) fact_intent(e).operation;

        if (operation == LAST_OPERATION_NONE)
                return assess_kept(e, purpose);
        if (operation == LAST_OPERATION_UNFINISHED)
                return purpose == PURPOSE_STATUS ? unknown(CAUSE_OPERATION) : undefined;
        const Knowledge here = confirm_by_processes(e);
        if (here.standing != STANDING_STOPPED)
                return here;
        bool has_left = domain_departure(e, false) != CAUSE_NONE || has_namesake_left(e);
        if (purpose != PURPOSE_STATUS)
                return has_left ? undefined : known(STANDING_OFF, CAUSE_OWN_KILL);
        return has_left || operation != LAST_OPERATION_LOCAL_KILL
                       ? known(STANDING_ELSEWHERE, CAUSE_KILLED_SHARED)
                       : known(STANDING_OFF, CAUSE_OWN_KILL);
}

Knowledge domain_assess(Evaluation *e, Purpose purpose) {
        const Knowledge here = domain_locate(e);

        assert(purpose != PURPOSE_START);
        if (here.standing == STANDING_STOPPED)
                return assess_stopped(e, purpose);
        return here.standing == STANDING_UNDEFINED ? assess_undefined(e, purpose) : here;
}

/* libvirt reports a domain as active until it has noticed the exit. One that it is starting may have no process yet. */
static bool is_active_without_qemu(Evaluation *e) {
        if (!is_local_qemu(e))
                return false;
        Emulator emulator = (Emulator) fact_pid_file(e).emulator;
        if (emulator_exists(emulator) ||
                (emulator != EMULATOR_EXITED && fact_condition(e) == CONDITION_PAUSED_STARTING))
                return false;
        return fact_processes(e) != PROCESSES_RUNNING;
}

/* A domain that libvirt has yet to clean up after is stopped, by the same evidence as without libvirt. */
static Knowledge locate_for_start(Evaluation *e) {
        const Knowledge here = domain_locate(e);

        if (here.standing != STANDING_RUNNING || !is_active_without_qemu(e))
                return here;
        const StatusFacts status = fact_status(e);
        return status.exists == PRESENCE_NO || status.activity == ACTIVITY_QUIET ? confirm_by_processes(e)
                                                                                 : unknown(CAUSE_CLEANUP);
}

/* A transient domain that has stopped is undefined after the clean-up. */
static bool is_defined_for_start(Evaluation *e, Knowledge here) {
        if (here.standing != STANDING_STOPPED)
                return false;
        return condition_is_shut_off(fact_condition(e)) || fact_is_persistent(e) != PRESENCE_NO;
}

StartBasis domain_assess_start(Evaluation *e, bool is_exclusive) {
        const Knowledge here = locate_for_start(e), off = known(STANDING_OFF, CAUSE_NONE);

        if (here.standing != STANDING_STOPPED && here.standing != STANDING_UNDEFINED)
                return (StartBasis){ here };
        bool is_defined = is_defined_for_start(e, here);
        const Knowledge knowledge =
                is_defined ? assess_stopped(e, PURPOSE_START) : assess_kept(e, PURPOSE_START);
        const StartBasis shared = { off, .is_transient = !is_defined };
        if (knowledge.standing == STANDING_OFF)
                return (StartBasis){ off,
                        !e->site->is_only_host || (is_defined && fact_has_local_storage(e)), !is_defined };
        if (knowledge.standing != STANDING_ELSEWHERE)
                return (StartBasis){ knowledge };
        /* The grant rules out the connected hosts, but no other. */
        if (is_exclusive)
                return domain_may_run_outside(e) ? (StartBasis){ known(STANDING_ELSEWHERE, CAUSE_OUTSIDE) }
                                                 : shared;
        bool has_stayed = knowledge.cause == CAUSE_SHARED || knowledge.cause == CAUSE_KILLED_SHARED;
        bool follows_kill =
                has_stayed && !e->site->has_peers && fact_intent(e).last_instance != LAST_INSTANCE_UNKNOWN;
        return follows_kill ? shared : (StartBasis){ knowledge };
}

static MigrationJob job_in_status(Evaluation *e) {
        switch (fact_status(e).job) {
        case STATUS_JOB_OTHER:
        case STATUS_JOB_SNAPSHOT:
                return MIGRATION_JOB_NONE;
        /* A stale status would hold up the fence of a guest that has arrived. */
        case STATUS_JOB_IN:
                return fact_condition(e) == CONDITION_RUNNING ? MIGRATION_JOB_UNKNOWN : MIGRATION_JOB_IN;
        case STATUS_JOB_OUT:
        case STATUS_JOB_SENT:
                return MIGRATION_JOB_OUT;
        /* A running domain is paused, with an event, before its migration can complete. */
        case STATUS_JOB_UNCONFIRMED:
                return condition_is_running(fact_condition(e)) ? MIGRATION_JOB_NONE : MIGRATION_JOB_UNKNOWN;
        default:
                return MIGRATION_JOB_UNKNOWN;
        }
}

/* libvirt's query blocks behind a start or a snapshot, and on a hung monitor. It then keeps the domain's job, and with it the definition.
 * So it is avoided for a running domain, whose proof does not depend on it. */
MigrationJob domain_migration_job(Evaluation *e) {
        if (!is_local_qemu(e))
                return fact_job(e);
        if (condition_is_running(fact_condition(e)) || e->site->has_one_connection)
                return job_in_status(e) ?: fact_job(e);
        return fact_job(e) ?: job_in_status(e);
}

static bool may_be_arriving(Evaluation *e) {
        if (!libvirt_answers(e))
                return fact_status(e).is_incoming;
        Condition condition = fact_condition(e);
        return condition == CONDITION_PAUSED_STARTING ||
               (condition == CONDITION_PAUSED_MIGRATION && domain_migration_job(e) == MIGRATION_JOB_IN);
}

bool domain_may_have_twin(Evaluation *e, Knowledge knowledge) {
        if (knowledge.standing == STANDING_RUNNING || knowledge.cause == CAUSE_NO_QEMU)
                return may_be_arriving(e);
        if (knowledge.standing == STANDING_ELSEWHERE)
                return knowledge.cause != CAUSE_SHARED && knowledge.cause != CAUSE_KILLED_SHARED;
        /* "Off" implies local storage, but a host on which the domain once ran may have a copy of its disks. */
        return knowledge.standing == STANDING_OFF && is_local_qemu(e) && !e->site->is_only_host &&
               !fact_markers(e).has_stayed_here;
}

bool domain_is_saved(Evaluation *e, Knowledge knowledge) {
        if (knowledge.standing != STANDING_OFF && knowledge.standing != STANDING_ELSEWHERE)
                return false;
        if (!libvirt_answers(e))
                return fact_definition(e) == LOOKUP_FOUND && fact_image_file(e) == PRESENCE_YES;
        return fact_libvirt(e).lookup == LOOKUP_FOUND && fact_image(e) == PRESENCE_YES;
}

Cause domain_image_obstacle(Evaluation *e) {
        switch (fact_image_file(e)) {
        case PRESENCE_NO:
                return CAUSE_NONE;
        case PRESENCE_YES:
                return CAUSE_HAS_IMAGE;
        default:
                return fact_markers(e).hook_is_active ? CAUSE_NONE : CAUSE_HOOK_MISSES_IMAGE;
        }
}

/* The image is read before the process table. Otherwise:
 * 1. The domain is saved, so it has no process.
 * 2. A restore launches QEMU, and removes the image.
 * 3. No image is found either, and a running domain counts as off. */
void domain_read_image(Evaluation *e) {
        if (condition_is_shut_off(fact_condition(e)))
                (void) fact_image(e);
        else if (!libvirt_answers(e) && is_local_qemu(e) && fact_definition(e) == LOOKUP_FOUND) {
                /* The PID file is read before the image. Otherwise:
                 * 1. The domain runs, so it has no image.
                 * 2. A managed save writes the image, and QEMU exits.
                 * 3. No process is found either, and a domain that would resume counts as off. */
                (void) fact_pid_file(e);
                (void) fact_image_file(e);
        }
}

bool domain_is_listed_as_running(Evaluation *e) {
        if (libvirt_answers(e))
                return fact_libvirt(e).lookup != LOOKUP_NOT_FOUND &&
                       !condition_is_shut_off(fact_condition(e));
        const StatusFacts status = fact_status(e);
        if (status.exists == PRESENCE_NO)
                return false;
        return status.activity != ACTIVITY_QUIET || fact_pid_file(e).emulator != EMULATOR_EXITED;
}

bool domain_may_ask(Evaluation *e) {
        const Knowledge here = domain_locate(e);

        if (here.standing != STANDING_RUNNING)
                return false;
        return libvirt_answers(e) ? condition_is_running(fact_condition(e)) : fact_status(e).is_running;
}

/* libvirt removes the PID file before it drops a domain, so the name of an undefined one is not needed. */
static Cause absence_of_undefined(Evaluation *e) {
        if (libvirt_answers(e))
                return confirm_by_processes(e).cause;
        return start_obstacle(e)
                       ?: fact_processes(e) == PROCESSES_NONE ? domain_write_obstacle(e)
                                                              : CAUSE_PROCESS_IN_DOUBT;
}

static Cause absence_of_image(Evaluation *e, AbsenceQuestion question) {
        if (libvirt_answers(e)) {
                Presence image = fact_image(e);

                return image == PRESENCE_NO    ? CAUSE_NONE
                       : image == PRESENCE_YES ? CAUSE_SAVED
                                               : CAUSE_LIBVIRT_ERROR;
        }
        if (!question.fences && fact_image_file(e) == PRESENCE_UNKNOWN)
                return CAUSE_MAY_HAVE_IMAGE;
        return domain_image_obstacle(e);
}

/* libvirt reports the image of a save that a destroy has interrupted only when that call ends. A noted fence would cover it. */
static bool has_unreported_image(Evaluation *e, AbsenceQuestion question) {
        if (!is_local_qemu(e) || !condition_is_shut_off(fact_condition(e)) || fact_image(e) != PRESENCE_NO)
                return false;
        return !(question.fences && fact_markers(e).hook_is_active) && fact_image_file(e) == PRESENCE_YES;
}

Cause domain_absence(Evaluation *e, AbsenceQuestion question) {
        if (question.locks_start && is_local_qemu(e) && !libvirt_answers(e) &&
                !fact_markers(e).hook_is_active)
                return CAUSE_HOOK_MISSES_START;
        domain_read_image(e);
        if (has_unreported_image(e, question))
                return CAUSE_SAVED;
        const Knowledge here = domain_locate(e);
        if (here.standing != STANDING_STOPPED && here.standing != STANDING_UNDEFINED)
                return here.cause ?: CAUSE_RUNNING;
        Cause cause =
                here.standing == STANDING_STOPPED ? absence_of_image(e, question) : absence_of_undefined(e);
        return cause ?: domain_may_run_outside(e) ? CAUSE_OUTSIDE : CAUSE_NONE;
}

Cause domain_exit_obstacle(Evaluation *e) {
        switch (fact_exit(e)) {
        case PROCESSES_NONE:
                return CAUSE_NONE;
        case PROCESSES_UNKNOWN:
                return CAUSE_PROCESSES_UNKNOWN;
        default:
                return CAUSE_NOT_EXITED;
        }
}
