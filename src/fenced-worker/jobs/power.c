/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Executes off, on and reboot requests, and resumes those of workers that died. IntentPhase has the states. */

#include "basic/log.h"
#include "basic/names.h"
#include "gate/start-domain.h"
#include "jobs/handlers.h"
#include "jobs/off.h"
#include "jobs/permit.h"
#include "jobs/slow-start.h"
#include "jobs/start.h"
#include "libvirt/call-limit.h"
#include "libvirt/cleanup.h"
#include "qemu/hung-qemu.h"
#include "rules/trace.h"
#include "sources/evaluate.h"
#include "sources/libvirt.h"

/* How long a reboot waits for a start that can do without it. The executor would reply in its place soon after. */
#define RESTART_PATIENCE_USEC (SLOW_START_USEC - START_LEAD_USEC / 2)
/* For a restart that the request cannot make, since that may still be checking the other hosts. */
#define CHECKS_USEC (2 * USEC_PER_SEC)
/* See VERSION_EXIT_RACE_FIXED. That thread is only involved when a QEMU needed SIGKILL. If several such QEMUs die at once, it may reach the
 * last one seconds later, because it first kills the new QEMUs of the others. Where it finds no new QEMU, it is done in this time. */
#define EXIT_HANDLER_USEC USEC_PER_SEC

/* Keeps the proof that is already in the result. Returns 0. */
static int reply_success(Job *job, WorkerResult result) {
        job_succeed(job, result, job->result.act.proof);
        return 0;
}

static void save_phase(IntentFile *intent, IntentPhase phase) {
        intent->content.phase = phase;
        intent_save(intent);
}

/* Leaves the restart to fence-virt-start.service, which asks the other hosts first. */
static bool hold_restart(const Libvirt *libvirt, Job *job, const IntentRecord *record) {
        HeldStart held = start_record_of(record);

        held.not_before_usec = now_boottime() + CHECKS_USEC;
        return job->input.flags & WORKER_JOB_HAS_PEERS && start_hold(libvirt, job, &held);
}

/* The message says why. */
static int reply_not_restarted(Job *job, const char *outlook) {
        char why[WORKER_MESSAGE_SIZE];

        memcpy(why, job->result.message, sizeof(why));
        reply_success(job, WORKER_OFF_START_FAILED);
        job_set_message(job, "The domain is off, %s: %s", outlook, why);
        return 0;
}

static bool has_exit_race(const Libvirt *libvirt, const IntentRecord *record) {
        bool needed_sigkill = record->dead_usec > record->request.received_usec + HUNG_QEMU_GRACE_USEC;

        return libvirt->connection && libvirt->proof_method == PROOF_BY_PIDFD &&
               libvirt->version < VERSION_EXIT_RACE_FIXED && needed_sigkill;
}

/* Asks the executor, and gives the record its permit. */
static Restart prepare_restart(Libvirt *libvirt, Job *job, const IntentRecord *record, HeldStart *held) {
        StartPermit permit = permit_choose(libvirt, job, record);
        uint64_t asked_usec = now_boottime(), wait_usec = 0,
                 latest_usec = record->dead_usec + START_REQUEST_USEC;
        Restart restart = job_ask_restart(job, permit == PERMIT_LOCK || permit == PERMIT_KILL, &wait_usec);
        uint64_t reply_usec = wait_usec > 0 ? asked_usec + wait_usec : permit_reply_time(&record->request);

        permit_set(held, permit, job, asked_usec, reply_usec < latest_usec ? reply_usec : latest_usec);
        /* A start whose permit never ends need not wait, since it can be repeated. */
        bool must_wait = held->permit_end_usec != UINT64_MAX && has_exit_race(libvirt, record);
        held->not_before_usec = must_wait ? record->dead_usec + EXIT_HANDLER_USEC : 0;
        return restart;
}

/* The last part of a reboot. */
static int start_again(Libvirt *libvirt, Job *job, IntentFile *intent) {
        const IntentRecord *record = &intent->content;
        HeldStart held = start_record_of(record);
        Restart restart = start_find_recorded(libvirt, &held) ? RESTART_YES
                                                              : prepare_restart(libvirt, job, record, &held);

        if (restart == RESTART_UNWANTED) {
                reply_success(job, WORKER_OFF_PROVEN);
                job_set_message(job, "The domain stays off because of a concurrent off request");
                return 0;
        }
        if (restart == RESTART_UNLOCKED) {
                job_set_message(job, "not every host granted the start lock");
                return reply_not_restarted(job, hold_restart(libvirt, job, record)
                                                        ? "and its restart is held"
                                                        : "but was not restarted");
        }
        /* A libvirt that the kill has done without gets only the time of one more call. */
        bool is_silent = !libvirt->connection && streq(record->proof, proof_to_string(PROOF_SIGNAL));
        uint64_t until_usec =
                held.permit == PERMIT_KILL
                        ? held.permit_end_usec
                        : now_boottime() + (is_silent ? CALL_LIMIT_USEC : RESTART_PATIENCE_USEC);
        switch (start_and_wait(libvirt, job, intent, &held, until_usec)) {
        case START_END_RUNNING:
                return reply_success(job, WORKER_REBOOTED);
        case START_END_HELD:
                return reply_not_restarted(job,
                        held.permit == PERMIT_KILL ? "but was not restarted" : "and its restart is held");
        default:
                return reply_not_restarted(job, "but was not restarted");
        }
}

static void record_for_repetition(const Job *job, const IntentFile *intent, bool is_final) {
        WorkerEvent result = job->result;

        memcpy(result.labels, intent->content.labels, sizeof(result.labels));
        completed_request_write(DIR_COMPLETED, &job->input.request, &result, is_final);
}

static int after_termination(Libvirt *libvirt, Job *job, IntentFile *intent) {
        bool reboot = job->input.request.action == ACTION_REBOOT;
        bool is_hidden = reboot && permit_may_be_kill(job, &intent->content);

        if (intent->content.phase != INTENT_START) {
                /* First: an executor stops waiting for it when the phase changes. */
                if (!is_hidden)
                        record_for_repetition(
                                job, intent, reboot && job->result.act.migration == WORKER_MIGRATION_NONE);
                intent_record_termination(intent, libvirt->uri, &job->input.request, job->result.act.proof,
                        reboot ? INTENT_START : INTENT_KILL);
        }
        if (!reboot) {
                reply_success(job, WORKER_OFF_PROVEN);
                if (job->input.request.was_reboot && hold_restart(libvirt, job, &intent->content))
                        job_set_message(
                                job, "The domain is restarted once it is known to run on no other host");
                return 0;
        }
        int r = start_again(libvirt, job, intent);
        if (is_hidden)
                intent_renew_undelivered(intent->uuid);
        if (job->result.result == WORKER_REBOOTED || is_hidden)
                record_for_repetition(job, intent, true);
        intent_remove_xml(intent);
        return r;
}

/* Another request has already killed the domain, after this one was received or with the same idempotency key. */
static int reply_already_fenced(Job *job, const IntentRecord *record) {
        char id[AUDIT_ID_SIZE];

        audit_id_text(record->dead_request_id, id);
        reply_success(job, WORKER_ALREADY_FENCED);
        job_set_message(job, "The domain was destroyed for request %s", id);
        memcpy(job->result.act.proof, record->proof, sizeof(job->result.act.proof));
        return 0;
}

/* Begins or resumes a kill. Returns like a job handler. */
static int kill_and_reply(Libvirt *libvirt, Job *job, IntentFile *intent) {
        Finding finding;
        int r = libvirt_off(libvirt, job, intent, &finding);

        switch (finding) {
        case FINDING_TERMINATED:
                return after_termination(libvirt, job, intent);
        case FINDING_ALREADY_OFF:
                return reply_success(job, WORKER_ALREADY_OFF);
        case FINDING_ALREADY_FENCED:
                return reply_already_fenced(job, &intent->content);
        case FINDING_SUPERSEDED:
                job->result.power = POWER_ON;
                return job_set_result(job, WORKER_ALREADY_OFF,
                        "The domain was off, and was started again after this request");
        default:
                return r;
        }
}

/* True if the domain was restarted for a reboot that this off request has followed. */
static bool outlives_off(const IntentRecord *record, const FenceRequest *request) {
        bool was_started = record->started || instance_is_ours_since(request->uuid, record->dead_usec);

        return fence_request_wish(request) == ACTION_OFF && was_started &&
               record->request.received_usec <= request->received_usec;
}

static int switch_off(Libvirt *libvirt, Job *job, IntentFile *intent, HeldStart *cancelled) {
        const FenceRequest *request = &job->input.request;
        const IntentRecord *record = &intent->content;
        bool died_after_request = record->dead_usec > request->received_usec &&
                                  streq(record->uri, libvirt->uri) && !intent_is_delayed(intent->uuid);

        if (intent_is_repeated(record, libvirt->uri, request))
                return reply_already_fenced(job, record);
        int r = fence_request_wish(request) == ACTION_OFF ? start_cancel(libvirt, job, cancelled) : 1;
        if (r <= 0)
                return r;
        if (died_after_request && !outlives_off(record, request))
                return reply_already_fenced(job, record);
        return kill_and_reply(libvirt, job, intent);
}

/* A start that is held already stays held if this one fails. */
static void start_for_on(Libvirt *libvirt, Job *job, IntentFile *intent, HeldStart held) {
        HeldKind earlier = libvirt->proof_method == PROOF_BY_PIDFD ? held_read(held.uuid).kind : HELD_NONE;

        if (earlier != HELD_NONE)
                held.kind = earlier == HELD_AUTOSTART ? HELD_ONCE : earlier;
        /* For one that is too late, the service only has to say so. */
        uint64_t until_usec = held.permit != PERMIT_KILL ? permit_reply_time(&intent->content.request)
                              : held.permit_end_usec > 0 ? held.permit_end_usec
                                                         : now_boottime() + CALL_LIMIT_USEC;
        StartEnd end = start_and_wait(libvirt, job, intent, &held, until_usec);
        if (end == START_END_HELD && (held.kind == HELD_ON || held.permit == PERMIT_KILL))
                (void) held_remove_exactly(&held);
        /* Pacemaker ignores the failure of an "on" within a reboot, and a later one comes too late. */
        if (end == START_END_HELD && held.permit == PERMIT_KILL)
                (void) dropped_add(&held, job->result.message);
        if (end != START_END_RUNNING)
                return;
        intent_remove_xml(intent);
        reply_success(job, WORKER_ON);
}

typedef struct Starting {
        bool is_exclusive;
        StartBasis basis;
} Starting;

static void judge_start(Evaluation *e, void *userdata) {
        Starting *starting = userdata;

        starting->basis = domain_assess_start(e, starting->is_exclusive);
}

/* A process that is exiting may be a mere hook named "qemu", of any domain. And a held start may have begun while libvirt made the lookup
 * wait, and may yet fail. */
static int assess_start(Observer *o, const IntentRecord *last, Starting *starting) {
        const char *uuid = o->job->input.request.uuid;
        uint64_t until_usec = o->job->input.deadline_usec - KILL_REPLY_MARGIN_USEC;
        int r = observer_evaluate(o, judge_start, starting);

        if (r < 0)
                return r;
        if (starting->basis.knowledge.cause == CAUSE_EXITING) {
                const QemuDomain qemu = observer_qemu(o);

                job_trace(o->job, "Waiting for process %d to exit.", (int) o->found_pid);
                (void) qemu_wait_for_exit(&qemu, NULL, until_usec, &o->found_pid);
        } else if (starting->basis.knowledge.standing == STANDING_RUNNING &&
                   start_is_being_attempted(o->libvirt, uuid)) {
                job_trace(o->job, "Waiting for a start of the domain that is in progress.");
                if (!o->libvirt->connection ||
                        libvirt_await_held_start(o->libvirt, o->job, last) != LOCK_TAKEN)
                        return libvirt_fail_needed(o->job, "it is being started");
        } else
                return r;
        observer_drop_domain(o);
        facts_forget(&o->facts);
        return observer_evaluate(o, judge_start, starting);
}

/* asked_usec: when the start lock was asked for, or 0 if the request does not hold it. */
static HeldStart record_of_on(
        Libvirt *libvirt, const Job *job, const IntentFile *intent, uint64_t asked_usec) {
        const IntentRecord *record = &intent->content;
        HeldStart held = start_record_of(record);

        if (start_find_recorded(libvirt, &held))
                return held;
        StartPermit permit = permit_choose(libvirt, job, record);
        bool is_in_time = start_follows_off(record->request.received_usec, intent_reply_time(intent));
        permit_set(&held, permit == PERMIT_LOCK && asked_usec == 0 ? PERMIT_NONE : permit, job,
                asked_usec ?: record->run.started_usec,
                is_in_time ? permit_reply_time(&record->request) : 0);
        return held;
}

static int switch_on(Libvirt *libvirt, Job *job, IntentFile *intent) {
        const FenceRequest *request = &job->input.request;
        Starting starting = { .is_exclusive = request->exclusive };
        IntentRecord *record = &intent->content;

        _cleanup_(observer_done) Observer o = observer_new(libvirt, job, SUBJECT_UUID, request->uuid);
        int r = assess_start(&o, record, &starting);
        if (r < 0)
                return r;
        const Knowledge knowledge = starting.basis.knowledge;
        observer_trace(&o, NULL, standing_to_string(knowledge.standing), knowledge.cause);
        if (knowledge.standing == STANDING_UNDEFINED)
                return job_set_result(job, WORKER_NOT_FOUND, "No domain has the UUID %s", request->uuid);
        observer_identify(&o);
        job->result.power = knowledge.standing == STANDING_ELSEWHERE ? POWER_NOT_HERE : POWER_UNKNOWN;
        /* That includes a leftover process: a second QEMU would corrupt the disk. */
        if (knowledge.cause != CAUSE_NONE)
                return observer_fail(&o, knowledge.cause);
        if (knowledge.standing == STANDING_RUNNING)
                return reply_success(job, WORKER_ALREADY_ON);
        assert(knowledge.standing == STANDING_OFF);
        uint64_t asked_usec = now_boottime();
        if (libvirt_begin(libvirt, job) < 0)
                return 0;
        record->request = job->input.request;
        record->has_local_disks = starting.basis.has_local_disks ? PRESENCE_YES : PRESENCE_NO;
        record->run = (DomainInstance){ .started_usec = asked_usec };
        memcpy(record->labels, job->result.labels, sizeof(record->labels));
        COPY_STRING(record->uri, libvirt->uri);
        save_phase(intent, INTENT_START);
        HeldStart held = record_of_on(libvirt, job, intent, request->exclusive ? asked_usec : 0);
        held.is_transient = starting.basis.is_transient;
        start_for_on(libvirt, job, intent, held);
        return 0;
}

static void record_completion(Job *job, IntentFile *intent) {
        if (!job->granted)
                return;
        job_record(job);
        intent->content.result = result_store(&job->result);
        save_phase(intent, INTENT_COMPLETED);
}

static bool is_for_job(const IntentRecord *record, const Job *job) {
        return memcmp(record->request.id, job->input.request.id, sizeof(record->request.id)) == 0;
}

/* Finishes the operation of a worker that died; it has already been granted. Returns -ENOTCONN if libvirtd is
 * unreachable and the operation remains unfinished, otherwise 0. */
static int resume_operation(Libvirt *libvirt, const Job *job, IntentFile *intent) {
        const IntentRecord *record = &intent->content;
        Job resumed = {
                .input = job->input, .fd = -1, .resumer = job, .audit = job->audit, .granted = true
        };

        call_limit_end();
        /* The executor is still waiting for this very request, and can take its start lock. */
        if (job->input.flags & WORKER_JOB_HAS_PEERS && job->input.kind == WORKER_JOB_ACT &&
                is_for_job(record, job))
                resumed.fd = job->fd;
        resumed.input.kind = WORKER_JOB_ACT;
        resumed.input.request = record->request;
        resumed.input.request.traced = libvirt->trace.forced;
        resumed.input.deadline_usec = now_monotonic() + JOB_FINISH_USEC;
        job_reset(&resumed);
        COPY_STRING(resumed.result.name, record->request.name);
        COPY_STRING(resumed.result.uuid, record->request.uuid);
        if (record->phase == INTENT_START && record->request.action == ACTION_ON)
                start_for_on(libvirt, &resumed, intent, record_of_on(libvirt, &resumed, intent, 0));
        else if (record->phase == INTENT_START) {
                memcpy(resumed.result.act.proof, record->proof, sizeof(resumed.result.act.proof));
                (void) after_termination(libvirt, &resumed, intent);
        } else if (kill_and_reply(libvirt, &resumed, intent) == -ENOTCONN)
                return -ENOTCONN;
        record_completion(&resumed, intent);
        return 0;
}

/* The same, under the trace of the request that began it. */
static int finish_abandoned(Libvirt *libvirt, const Job *job, IntentFile *intent) {
        Trace trace = fence_request_trace(&intent->content.request);

        trace.forced = trace.forced || libvirt->trace.forced;
        const Trace own = TAKE(libvirt->trace, trace);
        trace_log(trace, "Resuming the operation of a worker that was lost.");
        int r = resume_operation(libvirt, job, intent);
        libvirt->trace = own;
        return r;
}

typedef struct Finishing {
        Libvirt *libvirt;
        Job *job;
} Finishing;

static bool finish_one(const char *uuid, void *userdata) {
        Finishing *finishing = userdata;
        _cleanup_(intent_close) IntentFile intent = INTENT_FILE_CLOSED;

        if (intent_open(uuid, &intent) < 0)
                return false;
        return !intent_is_unfinished(&intent.content, finishing->libvirt->uri) ||
               finish_abandoned(finishing->libvirt, finishing->job, &intent) >= 0;
}

int libvirt_finish(Libvirt *libvirt, Job *job) {
        Finishing finishing = { libvirt, job };

        if (!intent_each(finish_one, &finishing))
                return job_fail(job, "Another worker is still executing an operation");
        job->result.result = WORKER_OK;
        return 0;
}

static int reply_not_run_since(Job *job, const IntentRecord *other) {
        if (other->request.action == ACTION_REBOOT)
                return reply_already_fenced(job, other);
        job_succeed(job, WORKER_ALREADY_OFF, "no-process");
        job->result.power = POWER_ON; /* as in the lookup: it is being started */
        job_set_message(job, "The domain was off, and has not run since");
        return 0;
}

static int execute_locked(Libvirt *libvirt, Job *job, IntentFile *intent, HeldStart *cancelled) {
        const FenceRequest *request = &job->input.request;
        IntentRecord *record = &intent->content;
        int r = 0;

        /* The start of a worker that was lost may take long, too. */
        if (record->phase == INTENT_START && fence_request_wish(request) == ACTION_OFF &&
                (r = start_cancel(libvirt, job, cancelled)) <= 0)
                return r;
        if (intent_is_unfinished(record, libvirt->uri) && finish_abandoned(libvirt, job, intent) < 0)
                return libvirt_fail_needed(job, "an earlier operation on it was interrupted");
        /* A request that has waited behind a reboot is about the instance that was killed, whoever has had the reply since. */
        if (intent_reply_time(intent) > request->received_usec && record->dead_usec < request->received_usec)
                record->undelivered = true;
        if (record->phase == INTENT_COMPLETED && is_for_job(record, job)) {
                /* another worker completed it, but died before replying */
                job->result = result_restore(&record->result, job->input.id);
                r = 0;
        } else
                r = request->action == ACTION_ON ? switch_on(libvirt, job, intent)
                                                 : switch_off(libvirt, job, intent, cancelled);
        record_completion(job, intent);
        return r;
}

static bool has_left_off(const Job *job) {
        WorkerResult result = (WorkerResult) job->result.result;

        return result == WORKER_OFF_PROVEN || result == WORKER_ALREADY_OFF ||
               result == WORKER_ALREADY_FENCED;
}

static int execute_request(Libvirt *libvirt, Job *job) {
        _cleanup_(intent_close) IntentFile intent = INTENT_FILE_CLOSED;
        HeldStart cancelled = {};
        LockResult lock = libvirt_lock_domain(libvirt, job, &intent, &cancelled);

        /* This attempt may miss its reply as well. */
        if (job->input.request.action != ACTION_ON && intent_was_killed(&intent.content, libvirt->uri) &&
                !held_has_instance_since(intent.uuid, job->input.request.name, intent.content.dead_usec))
                intent_renew_undelivered(intent.uuid);
        if (lock == LOCK_NOT_NEEDED)
                return reply_not_run_since(job, &intent.content);
        if (lock == LOCK_NEEDS_LIBVIRT)
                return libvirt_fail_needed(job, "it is being started");
        if (lock == LOCK_FAILED) {
                job_record(job);
                return 0;
        }
        int r = execute_locked(libvirt, job, &intent, &cancelled);
        if (fence_request_wish(&job->input.request) == ACTION_OFF)
                start_settle_off(libvirt, job, &cancelled, r >= 0 && has_left_off(job));
        return r;
}

/* After the audit record, and without the domain's lock. The wait must not turn a success into a timeout. */
static void await_cleanup_before_reply(Libvirt *libvirt, Job *job, uint64_t deadline_usec) {
        IntentRecord last;

        intent_log_peek(job->input.request.uuid, &last);
        uint64_t until_usec = kill_reply_time(&job->input.request, &last), now_usec = now_boottime();
        if (until_usec <= now_usec)
                return;
        until_usec += now_monotonic() - now_usec;
        deadline_usec -= KILL_REPLY_MARGIN_USEC;
        job_trace(job, "Waiting for libvirt to clean up, since the requester may start the domain next.");
        (void) cleanup_await_libvirt(libvirt, job, until_usec < deadline_usec ? until_usec : deadline_usec);
}

int libvirt_act(Libvirt *libvirt, Job *job) {
        uint64_t deadline_usec = job->input.deadline_usec; /* the grant extends it */
        int r = execute_request(libvirt, job);

        if (r >= 0 && has_left_off(job))
                await_cleanup_before_reply(libvirt, job, deadline_usec);
        return r;
}
