/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Executes off, on and reboot requests, and resumes those of workers that died. IntentPhase has the states. */

#include "actions/images.h"
#include "basic/log.h"
#include "basic/marker.h"
#include "basic/names.h"
#include "gate/held-start.h"
#include "gate/start-lock.h"
#include "jobs/handlers.h"
#include "jobs/off.h"
#include "jobs/slow-start.h"
#include "libvirt/call-limit.h"
#include "libvirt/cleanup.h"
#include "libvirt/event-loop.h"
#include "qemu/hung-qemu.h"
#include "sources/evaluate.h"
#include "sources/records.h"
#include "sources/storage.h"

#define TRY_AGAIN_USEC (100 * USEC_PER_MSEC)
/* How long to wait for a QEMU process of a domain that libvirt reports as running. */
#define NO_QEMU_TIMEOUT_USEC (10 * USEC_PER_SEC)
/* libvirt 9.0 handles a QEMU exit in a separate thread, which may then kill the next QEMU of the same domain, before
 * the start returns or shortly after. 11.3 checks which QEMU exited. */
#define VERSION_EXIT_RACE_FIXED 11003000UL
#define SURVIVES_USEC           (100 * USEC_PER_MSEC)
/* The thread is only involved when a QEMU needed SIGKILL. If several such QEMUs
 * die at once, the thread may reach the last one seconds later, because it first kills the new
 * QEMUs of the others. Where it finds no new QEMU, it is done in time. */
#define STUCK_USEC        HUNG_QEMU_GRACE_USEC
#define EXIT_HANDLER_USEC USEC_PER_SEC
/* After this time the domain may have been started on another host, so a worker only starts it if no other host can run
 * it. */
#define START_USEC (60 * USEC_PER_SEC)

enum { TRIES_MAX = 3 };

/* Keeps the proof that is already in the result. Returns 0. */
static int reply_success(Job *job, WorkerResult result) {
        job_succeed(job, result, job->result.proof);
        job->result.state = job->result.power == POWER_ON ? VIR_DOMAIN_RUNNING : VIR_DOMAIN_SHUTOFF;
        return 0;
}

/* Asks libvirt anew at each call. Accepts NULL. */
static bool is_active(virDomainPtr domain) {
        return domain && virDomainIsActive(domain) == 1;
}

/* A start whose caller has died continues, unless libvirtd has died too. Then its successor kills the QEMU. */
static bool is_starting(const Libvirt *libvirt, const Job *job, virDomainPtr domain) {
        const QemuDomain qemu = qemu_domain(virDomainGetName(domain), job->input.request.uuid);
        int state, reason;
        pid_t pid;

        if (libvirt->proof_method != PROOF_BY_PIDFD || virDomainGetState(domain, &state, &reason, 0) < 0 ||
                state != VIR_DOMAIN_PAUSED || reason != VIR_DOMAIN_PAUSED_STARTING_UP)
                return false;
        _cleanup_close_ int pidfd = qemu_pidfd_open(&qemu, &pid);
        return pidfd >= 0;
}

/* Checks that a domain reported as running has a QEMU process that stays alive. If libvirtd died just before spawning
 * it, there will never be one. */
static bool qemu_survives(const Libvirt *libvirt, Job *job, virDomainPtr domain) {
        QemuDomain qemu = qemu_domain(virDomainGetName(domain), job->input.request.uuid);
        pid_t pid;

        if (libvirt->proof_method != PROOF_BY_PIDFD)
                return true;
        _cleanup_close_ int pidfd = qemu_pidfd_open(&qemu, &pid);
        bool has_no_process = pidfd == -ENOENT || pidfd == -ESRCH;

        if (pidfd < 0 && !has_no_process)
                return true; /* the check has failed */
        if (pidfd >= 0 && (libvirt->version >= VERSION_EXIT_RACE_FIXED ||
                                  loop_wait(pidfd, NULL, now_monotonic() + SURVIVES_USEC) == 0))
                return true;
        if (has_no_process && is_active(domain))
                job_set_message(job,
                        "libvirt says running, but the domain has no QEMU. Remove " QEMU_PIDS_DIR
                        "/%s.xml, and restart libvirtd",
                        qemu.name);
        else
                job_set_message(job,
                        "QEMU exited immediately after starting; see /var/log/libvirt/qemu/%s.log",
                        qemu.name);
        return false;
}

/* xml: the live definition for a reboot; NULL if fenced-change has it or none was saved. */
static ChangeReply start_once(Libvirt *libvirt, const FenceRequest *request, const char *xml) {
        if (request->action != ACTION_REBOOT)
                return libvirt_change(libvirt, request->uuid, CHANGE_START);
        return xml ? change_restart(libvirt->connection, request->uuid, xml)
                   : libvirt_change(libvirt, request->uuid, CHANGE_RESTART);
}

/* True if no other host can run the domain, which is NULL if libvirt no longer knows it. */
static bool is_only_here(Libvirt *libvirt, const IntentRecord *record, virDomainPtr domain) {
        return domain ? !libvirt_is_shared(libvirt, domain) : record->only_here;
}

/* An earlier start may have succeeded unnoticed, but the domain is not running here now. True if it may have migrated
 * to another host in the meantime. */
static bool may_have_migrated(Libvirt *libvirt, Job *job, const IntentRecord *record, virDomainPtr domain) {
        uint64_t since_usec = record->dead_usec > record->request.received_usec
                                      ? record->dead_usec
                                      : record->request.received_usec;
        uint64_t stopped_usec;
        MigrationState state = libvirt_migration_state(libvirt, record->request.uuid, &stopped_usec);
        bool has_not_run_since = state == MIGRATION_STOPPED_HERE && stopped_usec <= since_usec;
        bool is_only_host = job->input.flags & WORKER_JOB_ONLY_HOST;

        if (!libvirt_has_migrated_away(libvirt, record->request.uuid) &&
                (is_only_host || has_not_run_since || is_only_here(libvirt, record, domain)))
                return false;
        job_set_message(
                job, "it may have started while libvirt was unreachable, and may run on another host now");
        return true;
}

static bool lock_has_expired(const Job *job) {
        return job->lock_expiry_usec > 0 && now_boottime() >= job->lock_expiry_usec &&
               start_lease_read(STARTING_DIR, job->input.request.uuid).state != LEASE_VALID;
}

/* The hook refuses an outdated image, of which libvirt may not know. */
static ChangeReply start_without_outdated_image(
        Libvirt *libvirt, Job *job, virDomainPtr domain, const char *xml) {
        assert(job->granted);
        ChangeReply reply = start_once(libvirt, &job->input.request, xml);

        if (reply.error != VIR_ERR_HOOK_SCRIPT_FAILED || !domain ||
                libvirt->proof_method != PROOF_BY_PIDFD || lock_has_expired(job) ||
                libvirt_tidy_image(job, domain) < 0)
                return reply;
        return start_once(libvirt, &job->input.request, xml);
}

/* One start attempt. maybe_started: an earlier attempt may have succeeded. Returns 1 if the domain is running, 0 if it
 * cannot be started, -ENOTCONN if libvirtd is unreachable, -EAGAIN if QEMU is missing or has exited, -EINPROGRESS, or -ESTALE if the
 * domain must not be started again. The message is set for 0 and -ESTALE. */
static int try_to_start(
        Libvirt *libvirt, Job *job, const IntentFile *intent, bool maybe_started, bool was_started) {
        const char *uuid = job->input.request.uuid;
        _cleanup_domain_ virDomainPtr domain = NULL;
        ChangeReply reply = {};

        if (libvirt_is_lost(libvirt))
                libvirt_disconnect(libvirt);
        if (libvirt_connect(libvirt, job) < 0)
                return -ENOTCONN;
        domain = virDomainLookupByUUIDString(libvirt->connection, uuid);
        /* The QEMU of the last attempt did not crash: the domain has already migrated away. */
        if (was_started && !is_active(domain) && libvirt_has_migrated_away(libvirt, uuid))
                return 1;
        if (!is_active(domain) && maybe_started && may_have_migrated(libvirt, job, &intent->content, domain))
                return -ESTALE;
        if (!is_active(domain) && lock_has_expired(job)) {
                job_set_message(job, "the start lock on the other hosts has expired");
                return -ESTALE;
        }
        if (!is_active(domain))
                reply = start_without_outdated_image(libvirt, job, domain, intent->xml);
        if (!domain)
                domain = virDomainLookupByUUIDString(libvirt->connection, uuid);
        if (domain && is_starting(libvirt, job, domain))
                return -EINPROGRESS;
        if (reply.error == 0)
                return domain && qemu_survives(libvirt, job, domain) ? 1 : -EAGAIN;
        job_set_message(job, "%s", reply.message);
        if (libvirt_is_lost(libvirt) || (libvirt->is_read_only && libvirt->change_fd < 0))
                return -ENOTCONN;
        if (is_active(domain)) /* another client has started it first */
                return 1;
        return reply.error == VIR_ERR_HOOK_SCRIPT_FAILED ? -ESTALE : 0;
}

static bool is_late(const Job *job) {
        return now_boottime() >= job->input.request.received_usec + START_USEC;
}

typedef enum StartResult { START_FAILED = 0, START_CANCELLED, START_DONE } StartResult;

/* Starts the domain, waiting for libvirtd if it is restarting. Sets the message on failure. maybe_started: the worker
 * that was to start the domain died. */
static StartResult start_with_retries(
        Libvirt *libvirt, Job *job, const IntentFile *intent, bool maybe_started) {
        uint64_t deadline = now_monotonic() + NO_QEMU_TIMEOUT_USEC;
        bool was_started = false;

        intent_drop_start_lock(intent); /* left by another host's failed attempt to start it */
        for (unsigned n_failed = 0;;) {
                int r = try_to_start(libvirt, job, intent, maybe_started, was_started);

                if (r > 0)
                        return START_DONE;
                if (r == -ESTALE)
                        return START_FAILED;
                if (r == -EINPROGRESS && now_monotonic() < job->input.deadline_usec) {
                        job_trace(job, "Waiting for a start of the domain that is in progress.");
                        job_set_message(job, "its start does not end");
                        maybe_started = true;
                        loop_sleep(TRY_AGAIN_USEC);
                        deadline = now_monotonic() + NO_QEMU_TIMEOUT_USEC;
                        continue;
                }
                if (intent_take_start_cancellation(intent)) {
                        job_set_message(job, "an off request has ended the start");
                        return START_CANCELLED;
                }
                maybe_started = maybe_started || r == -ENOTCONN;
                was_started = was_started || r == -EAGAIN;
                /* libvirt's exit handler can also kill a starting QEMU, which looks like a failed start. */
                if (r == 0 && (libvirt->version >= VERSION_EXIT_RACE_FIXED || ++n_failed >= TRIES_MAX))
                        return START_FAILED;
                if (is_late(job) || (r == -EAGAIN && now_monotonic() >= deadline))
                        return START_FAILED;
                loop_sleep(TRY_AGAIN_USEC);
        }
}

static StartResult start_domain(Libvirt *libvirt, Job *job, IntentFile *intent, bool maybe_started) {
        int lease = libvirt_start_begins(intent, job->lock_expiry_usec);
        StartResult result = start_with_retries(libvirt, job, intent, maybe_started);

        intent->content.started = result == START_DONE;
        libvirt_start_has_ended(intent, lease);
        return result;
}

static void save_phase(IntentFile *intent, IntentPhase phase) {
        intent->content.phase = phase;
        intent_save(intent);
}

/* True if the domain cannot have been started elsewhere in the meantime, or is active here. */
static bool may_start_late(Libvirt *libvirt, Job *job) {
        Knowledge knowledge;

        job_set_message(job, "too much time has passed, and it may have been started on another host");
        if (libvirt_connect(libvirt, job) < 0)
                return false;
        _cleanup_(observer_done) Observer o =
                observer_new(libvirt, job, SUBJECT_UUID, job->input.request.uuid);
        if (observer_assess(&o, PURPOSE_START, &knowledge) < 0)
                return false;
        if (knowledge.standing == STANDING_ELSEWHERE)
                observer_explain(&o, knowledge.cause);
        return knowledge.cause == CAUSE_NONE;
}

static void wait_for_exit_handler(const Libvirt *libvirt, const IntentRecord *record) {
        uint64_t now = now_boottime(), handled_usec = record->dead_usec + EXIT_HANDLER_USEC;
        bool has_exit_race =
                libvirt->proof_method == PROOF_BY_PIDFD && libvirt->version < VERSION_EXIT_RACE_FIXED;
        bool needed_sigkill = record->dead_usec > record->request.received_usec + STUCK_USEC;

        if (has_exit_race && needed_sigkill && now < handled_usec)
                loop_sleep(handled_usec - now);
}

/* Leaves the restart of a reboot to fence-virt-start.service, which asks the other hosts first. A single host cannot know whether the
 * domain has been started elsewhere by then. */
static bool hold_restart(const Libvirt *libvirt, const Job *job) {
        const FenceRequest *request = &job->input.request;

        return job->input.flags & WORKER_JOB_HAS_PEERS && libvirt->proof_method == PROOF_BY_PIDFD &&
               held_add_restart(request->uuid, request->name, 0) >= 0;
}

static bool is_only_here_by_files(Libvirt *libvirt, const Job *job, const IntentRecord *record) {
        _cleanup_(reports_done) Reports domains = {};
        const char *uuid = job->input.request.uuid;

        if (job->input.flags & WORKER_JOB_ONLY_HOST || record->only_here)
                return true;
        const ReportedDomain *domain = reports_read(libvirt, uuid, READ_DEFINITIONS, &domains) < 0
                                               ? NULL
                                               : reports_find(&domains, uuid);
        return domain && !libvirt_definition_is_shared(libvirt, domain->xml);
}

/* The same while libvirt is not ready. A single host does that too, for as long as a worker would still start the domain. */
static bool hold_restart_for_libvirt(Libvirt *libvirt, const Job *job, const IntentRecord *record) {
        const FenceRequest *request = &job->input.request;
        HeldStart held = {
                .reason = "libvirt does not answer, or has yet to clean up. Check libvirtd and the storage."
        };

        COPY_STRING(held.uuid, request->uuid);
        COPY_STRING(held.name, request->name);
        held_set_reason(&held); /* fenced-gate will be waiting for libvirt */
        if (job->input.flags & WORKER_JOB_HAS_PEERS)
                return hold_restart(libvirt, job);
        libvirt_disconnect(libvirt); /* it might block on a storage pool */
        return held_add_restart(request->uuid, request->name,
                       is_only_here_by_files(libvirt, job, record)
                               ? UINT64_MAX
                               : request->received_usec + START_USEC) >= 0;
}

/* The message says why. */
static int reply_not_restarted(Job *job, bool is_held) {
        char why[WORKER_MESSAGE_SIZE];

        memcpy(why, job->result.message, sizeof(why));
        reply_success(job, WORKER_OFF_START_FAILED);
        job_set_message(job, "The domain is off, %s: %s",
                is_held ? "and its restart is held" : "but was not restarted", why);
        return 0;
}

/* The last part of a reboot. */
static int start_again(Libvirt *libvirt, Job *job, IntentFile *intent, bool maybe_started) {
        StartResult result = START_FAILED;

        wait_for_exit_handler(libvirt, &intent->content);
        if (!is_late(job) || may_start_late(libvirt, job))
                result = start_domain(libvirt, job, intent, maybe_started);
        if (result == START_DONE)
                return reply_success(job, WORKER_REBOOTED);
        return reply_not_restarted(job, result == START_FAILED && hold_restart(libvirt, job));
}

/* The start lock is needed if another host could also start the domain. */
static bool needs_start_lock(Libvirt *libvirt, const Job *job, const IntentRecord *record) {
        const FenceRequest *request = &job->input.request;

        if (!(job->input.flags & WORKER_JOB_HAS_PEERS))
                return false;
        if (request->exclusive || !libvirt->connection ||
                migration_state_has_migrated(&marker_paths, request->uuid))
                return true;
        _cleanup_domain_ virDomainPtr domain =
                virDomainLookupByUUIDString(libvirt->connection, request->uuid);
        return !is_only_here(libvirt, record, domain);
}

static void record_for_repetition(const Job *job, const IntentFile *intent, bool is_final) {
        WorkerEvent result = job->result;

        memcpy(result.labels, intent->content.labels, sizeof(result.labels));
        completed_request_write(COMPLETED_REQUESTS_DIR, &job->input.request, &result, is_final);
}

static bool runs_here(const Libvirt *libvirt, const Job *job) {
        _cleanup_domain_ virDomainPtr domain =
                libvirt->connection
                        ? virDomainLookupByUUIDString(libvirt->connection, job->input.request.uuid)
                        : NULL;

        return is_active(domain);
}

/* For INTENT_START. Until then, `run` is the instance that was killed. */
static bool start_has_begun(const IntentRecord *record) {
        return record->request.action == ACTION_ON || record->run.started_usec > record->dead_usec;
}

static int after_termination(Libvirt *libvirt, Job *job, IntentFile *intent) {
        bool reboot = job->input.request.action == ACTION_REBOOT,
             maybe_started = intent->content.phase == INTENT_START;
        int r;

        if (!maybe_started) {
                /* First: an executor stops waiting for it when the phase changes. */
                record_for_repetition(job, intent, reboot && job->result.migration == WORKER_MIGRATION_NONE);
                intent_record_termination(intent, libvirt->uri, &job->input.request, job->result.proof,
                        reboot ? INTENT_START : INTENT_KILL);
        }
        if (!reboot) {
                reply_success(job, WORKER_OFF_PROVEN);
                if (job->input.request.was_reboot && hold_restart(libvirt, job))
                        job_set_message(
                                job, "The domain is restarted once it is known to run on no other host");
                return 0;
        }
        /* A libvirt that the kill has done without gets only one more call. */
        uint64_t cleaned_up_usec =
                now_monotonic() + (libvirt->connection ? CLEANUP_WAIT_USEC : CALL_LIMIT_USEC);
        if (!start_has_begun(&intent->content) && !cleanup_await_libvirt(libvirt, job, cleaned_up_usec)) {
                job_set_message(job, "libvirt does not answer, or has yet to clean up");
                if (hold_restart_for_libvirt(libvirt, job, &intent->content))
                        return reply_not_restarted(job, true);
                log_warning("Failed to hold the restart of %s in " GATE_HELD_DIR
                            ". Waiting for libvirt instead.",
                        job->input.request.name);
        }
        bool needs_lock = needs_start_lock(libvirt, job, &intent->content);
        job->lock_expiry_usec = needs_lock ? now_boottime() + START_LOCK_USEC : 0;
        Restart restart = job_ask_restart(job, needs_lock);
        if (restart != RESTART_YES && maybe_started && runs_here(libvirt, job)) {
                intent->content.started = true;
                r = reply_success(job, WORKER_REBOOTED);
        } else if (restart == RESTART_UNLOCKED) {
                job_set_message(job, "not every host granted the start lock");
                r = reply_not_restarted(job, hold_restart(libvirt, job));
        } else if (restart == RESTART_UNWANTED) {
                r = reply_success(job, WORKER_OFF_PROVEN);
                job_set_message(job, "The domain stays off because of a concurrent off request");
        } else
                r = start_again(libvirt, job, intent, maybe_started);
        if (job->result.result == WORKER_REBOOTED)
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
        memcpy(job->result.proof, record->proof, sizeof(job->result.proof));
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

/* False, with the result set, if a held start remains. */
static bool cancel_held_start(Libvirt *libvirt, Job *job) {
        const FenceRequest *request = &job->input.request;

        /* A single host has a held start only if it was connected in this boot, and need not wait for its disk. */
        bool is_held = job->input.flags & WORKER_JOB_HAS_PEERS
                               ? held_exists(request->uuid)
                               : libvirt->proof_method == PROOF_BY_PIDFD &&
                                         marker_exists(GATE_HELD_DIR, request->uuid);

        if (fence_request_wish(request) != ACTION_OFF || !is_held)
                return true;
        if (libvirt_begin(libvirt, job) < 0)
                return false;
        int r = held_remove(request->uuid);
        if (r < 0)
                job_fail(job, "Nothing was done: cannot cancel the held start of the domain: %s",
                        strerror(-r));
        return r >= 0;
}

/* True if the domain was restarted for a reboot that this off request has followed. */
static bool outlives_off(const IntentRecord *record, const FenceRequest *request) {
        bool was_started = record->started || held_made_last_start(request->uuid);

        return fence_request_wish(request) == ACTION_OFF && was_started &&
               record->request.received_usec <= request->received_usec;
}

static int switch_off(Libvirt *libvirt, Job *job, IntentFile *intent) {
        const FenceRequest *request = &job->input.request;
        const IntentRecord *record = &intent->content;
        bool died_after_request =
                record->dead_usec > request->received_usec && streq(record->uri, libvirt->uri);

        if (intent_is_repeated(record, libvirt->uri, request))
                return reply_already_fenced(job, record);
        if (!cancel_held_start(libvirt, job))
                return 0;
        if (died_after_request && !outlives_off(record, request))
                return reply_already_fenced(job, record);
        return kill_and_reply(libvirt, job, intent);
}

static void start_for_on(Libvirt *libvirt, Job *job, IntentFile *intent, bool maybe_started) {
        if (start_domain(libvirt, job, intent, maybe_started) == START_DONE)
                reply_success(job, WORKER_ON);
}

typedef struct Starting {
        bool is_exclusive;
        Knowledge knowledge;
} Starting;

/* With an exclusive request, the grant rules out the connected hosts, but no other. */
static void judge_start(Evaluation *e, void *userdata) {
        Starting *starting = userdata;
        Knowledge knowledge = domain_assess(e, PURPOSE_START);

        if (knowledge.standing == STANDING_ELSEWHERE && starting->is_exclusive)
                knowledge = domain_may_run_outside(e) ? (Knowledge){ STANDING_ELSEWHERE, CAUSE_OUTSIDE }
                                                      : (Knowledge){ STANDING_OFF };
        starting->knowledge = knowledge;
}

static int switch_on(Libvirt *libvirt, Job *job, IntentFile *intent) {
        const FenceRequest *request = &job->input.request;
        Starting starting = { .is_exclusive = request->exclusive };
        IntentRecord *record = &intent->content;

        if (!libvirt->connection)
                return -ENOTCONN; /* lost while an earlier operation was finished */
        if (libvirt->proof_method == PROOF_BY_PIDFD &&
                !cleanup_await(job, request->name, now_monotonic() + NO_QEMU_TIMEOUT_USEC))
                return job_fail(job,
                        "Nothing was done: libvirt has yet to clean up after the last QEMU of the domain");
        _cleanup_(observer_done) Observer o = observer_new(libvirt, job, SUBJECT_UUID, request->uuid);
        int r = observer_evaluate(&o, judge_start, &starting);
        if (r < 0)
                return r;
        const Knowledge knowledge = starting.knowledge;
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
        job->lock_expiry_usec = job->input.request.exclusive ? now_boottime() + START_LOCK_USEC : 0;
        if (libvirt_begin(libvirt, job) < 0)
                return 0;
        record->request = job->input.request;
        record->run = (DomainInstance){};
        memcpy(record->labels, job->result.labels, sizeof(record->labels));
        COPY_STRING(record->uri, libvirt->uri);
        save_phase(intent, INTENT_START);
        start_for_on(libvirt, job, intent, false);
        return 0;
}

static void record_completion(Job *job, IntentFile *intent) {
        if (!job->granted)
                return;
        job_record(job);
        intent->content.result = job->result;
        save_phase(intent, INTENT_COMPLETED);
}

static bool is_for_job(const IntentRecord *record, const Job *job) {
        return memcmp(record->request.id, job->input.request.id, sizeof(record->request.id)) == 0;
}

/* Finishes the operation of a worker that died; it has already been granted. Returns -ENOTCONN if libvirtd is
 * unreachable and the operation remains unfinished, otherwise 0. */
static int resume_operation(Libvirt *libvirt, const Job *job, IntentFile *intent) {
        const IntentRecord *record = &intent->content;
        Job resumed = { .input = job->input, .fd = -1, .audit = job->audit, .granted = true };

        if (!libvirt->connection && record->phase == INTENT_START && start_has_begun(record))
                return -ENOTCONN;
        call_limit_end();
        /* The executor is still waiting for this very request, and can take its start lock. */
        if (job->input.flags & WORKER_JOB_HAS_PEERS && job->input.kind == WORKER_JOB_ACT &&
                is_for_job(record, job))
                resumed.fd = job->fd;
        resumed.lock_expiry_usec =
                record->request.exclusive ? record->request.received_usec + START_LOCK_USEC : 0;
        resumed.input.request = record->request;
        resumed.input.request.traced = libvirt->trace.forced;
        resumed.input.deadline_usec = now_monotonic() + JOB_FINISH_USEC;
        resumed.result = (WorkerEvent){ .kind = WORKER_EVENT_RESULT, .id = job->input.id };
        COPY_STRING(resumed.result.name, record->request.name);
        COPY_STRING(resumed.result.uuid, record->request.uuid);
        if (record->phase == INTENT_START && record->request.action == ACTION_ON)
                start_for_on(libvirt, &resumed, intent, true);
        else if (record->phase == INTENT_START) {
                memcpy(resumed.result.proof, record->proof, sizeof(resumed.result.proof));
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

        if (intent_open(INTENT_LOG_DIR, uuid, false, &intent) < 0)
                return false;
        return !intent_is_unfinished(&intent.content, finishing->libvirt->uri) ||
               finish_abandoned(finishing->libvirt, finishing->job, &intent) >= 0;
}

int libvirt_finish(Libvirt *libvirt, Job *job) {
        Finishing finishing = { libvirt, job };

        if (!intent_each(INTENT_LOG_DIR, finish_one, &finishing))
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

/* The process table has to prove it, since the start may have had several processes. */
static int prove_kill_during_start(Libvirt *libvirt, Job *job, IntentFile *intent) {
        if (!cancel_held_start(libvirt, job))
                return 0;
        intent->content.request = job->input.request;
        intent->content.run = (DomainInstance){};
        intent->content.progress = (StoredProgress){ .origin = ORIGIN_BOOT };
        save_phase(intent, INTENT_KILL);
        return kill_and_reply(libvirt, job, intent);
}

static int execute_request(Libvirt *libvirt, Job *job) {
        _cleanup_(intent_close) IntentFile intent = INTENT_FILE_CLOSED;
        LockResult lock = libvirt_lock_domain(libvirt, job, &intent);
        int r = 0;

        if (lock == LOCK_NOT_NEEDED)
                return reply_not_run_since(job, &intent.content);
        if (lock == LOCK_NEEDS_LIBVIRT)
                return libvirt_fail_needed(job, "it is being started");
        if (lock == LOCK_FAILED) {
                job_record(job);
                return 0;
        }
        if (intent_is_unfinished(&intent.content, libvirt->uri))
                r = finish_abandoned(libvirt, job, &intent);
        if (r < 0)
                return libvirt_fail_needed(job, "an earlier operation on it was interrupted");
        if (intent.content.phase == INTENT_COMPLETED && is_for_job(&intent.content, job)) {
                /* another worker completed it, but died before replying */
                job->result = intent.content.result;
                job->result.id = job->input.id;
        } else if (lock == LOCK_AFTER_KILL)
                r = prove_kill_during_start(libvirt, job, &intent);
        else
                r = (job->input.request.action == ACTION_ON ? switch_on : switch_off)(libvirt, job, &intent);
        record_completion(job, &intent);
        return r;
}

/* After the audit record, and without the domain's lock. The wait must not turn a success into a timeout. */
static void await_cleanup_before_reply(Libvirt *libvirt, Job *job, uint64_t deadline_usec) {
        IntentRecord last;

        intent_log_peek(INTENT_LOG_DIR, job->input.request.uuid, &last);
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
        WorkerResult result = (WorkerResult) job->result.result;

        if (r >= 0 && (result == WORKER_OFF_PROVEN || result == WORKER_ALREADY_OFF ||
                              result == WORKER_ALREADY_FENCED))
                await_cleanup_before_reply(libvirt, job, deadline_usec);
        return r;
}
