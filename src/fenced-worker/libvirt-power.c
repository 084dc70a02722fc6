/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Executes off, on and reboot requests, and resumes those of workers that died. */

#include "change.h"
#include "event-loop.h"
#include "intent-log.h"
#include "libvirt-backend.h"
#include "names.h"
#include "start-lock.h"

#include <stdio.h>
#include <string.h>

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
/* After this time the domain may have been started on another host, so it is only started here if no other host can run
 * it. */
#define START_USEC (60 * USEC_PER_SEC)

enum { TRIES_MAX = 3 };

static int succeed(Job *j, WorkerResult result) {
        bool on = result == WORKER_ON || result == WORKER_ALREADY_ON || result == WORKER_REBOOTED;

        j->result.result = (uint32_t) result;
        j->result.power = on ? POWER_ON : POWER_OFF;
        j->result.state = on ? VIR_DOMAIN_RUNNING : VIR_DOMAIN_SHUTOFF;
        j->result.message[0] = '\0';
        return 0;
}

static bool is_active(virDomainPtr d) {
        return virDomainIsActive(d) == 1;
}

/* A start whose caller has died continues, unless libvirtd has died too. Then its successor kills the QEMU. */
static bool is_starting(const Libvirt *l, const Job *j, virDomainPtr d) {
        const QemuDomain p = qemu_domain(virDomainGetName(d), j->request.request.uuid);
        int state, reason;
        pid_t pid;

        if (l->proof_method != PROOF_BY_PIDFD || virDomainGetState(d, &state, &reason, 0) < 0 ||
                state != VIR_DOMAIN_PAUSED || reason != VIR_DOMAIN_PAUSED_STARTING_UP)
                return false;
        _cleanup_close_ int pidfd = qemu_pidfd_open(&p, &pid);
        return pidfd >= 0;
}

/* Checks that a domain reported as running has a QEMU process that stays alive. If libvirtd died just before spawning
 * it, there will never be one. */
static bool survives(const Libvirt *l, Job *j, virDomainPtr d) {
        QemuDomain p = qemu_domain(virDomainGetName(d), j->request.request.uuid);
        pid_t pid;

        if (l->proof_method != PROOF_BY_PIDFD)
                return true;
        _cleanup_close_ int pidfd = qemu_pidfd_open(&p, &pid);
        bool none = pidfd == -ENOENT || pidfd == -ESRCH;

        if (!none && (pidfd < 0 || l->version >= VERSION_EXIT_RACE_FIXED ||
                             loop_wait(pidfd, NULL, now_monotonic() + SURVIVES_USEC) == 0))
                return true;
        if (none && is_active(d))
                job_set_message(j,
                        "libvirt says running, but the domain has no QEMU. Remove " QEMU_PIDS_DIR
                        "/%s.xml, and restart libvirtd",
                        p.name);
        else
                job_set_message(j,
                        "QEMU exited immediately after starting; see /var/log/libvirt/qemu/%s.log", p.name);
        return false;
}

/* xml: the live definition for a reboot; NULL if fenced-change has it or none was saved. */
static ChangeReply start_once(Libvirt *l, const FenceRequest *request, const char *xml) {
        if (request->action != ACTION_REBOOT)
                return libvirt_change(l, request->uuid, CHANGE_START);
        return xml ? change_restart(l->connection, request->uuid, xml)
                   : libvirt_change(l, request->uuid, CHANGE_RESTART);
}

/* An earlier start may have succeeded unnoticed, but the domain is not running here now. True if it may have migrated
 * to another host in the meantime. */
static bool may_have_migrated(Libvirt *l, Job *j, const IntentRecord *b, virDomainPtr d) {
        uint64_t when,
                since = b->dead_usec > b->request.received_usec ? b->dead_usec : b->request.received_usec;
        MigrationState w = libvirt_migration_state(l, b->request.uuid, &when);

        if (!libvirt_has_migrated_away(l, b->request.uuid) &&
                (j->request.flags & WORKER_JOB_ONLY_HOST || (w == MIGRATION_STOPPED_HERE && when <= since) ||
                        (d ? !libvirt_is_shared(l, d) : b->only_here)))
                return false;
        job_set_message(
                j, "it may have started while libvirt was unreachable, and may run on another host now");
        return true;
}

/* One start attempt. maybe_started: an earlier attempt may have succeeded. Returns 1 if the domain is running, 0 if it
 * cannot be started, -ENOTCONN if libvirtd is unreachable, -EAGAIN if QEMU is missing or has exited, -EINPROGRESS, or -ESTALE if the
 * domain must not be started again. The message is set for 0 and -ESTALE. */
static int try_to_start(Libvirt *l, Job *j, const IntentFile *f, bool maybe_started, bool was_started) {
        const char *uuid = j->request.request.uuid;
        _cleanup_domain_ virDomainPtr d = NULL;
        ChangeReply a = {};

        if (libvirt_is_lost(l))
                libvirt_disconnect(l);
        if (libvirt_connect(l, j) < 0)
                return -ENOTCONN;
        d = virDomainLookupByUUIDString(l->connection, uuid);
        /* The QEMU of the last attempt did not crash: the domain has already migrated away. */
        if (was_started && (!d || !is_active(d)) && libvirt_has_migrated_away(l, uuid))
                return 1;
        if ((!d || !is_active(d)) && maybe_started && may_have_migrated(l, j, &f->content, d))
                return -ESTALE;
        if ((!d || !is_active(d)) && j->lock_expiry_usec > 0 && now_boottime() >= j->lock_expiry_usec) {
                job_set_message(j, "the start lock on the other hosts has expired");
                return -ESTALE;
        }
        if (!d || !is_active(d))
                a = start_once(l, &j->request.request, f->xml);
        if (!d)
                d = virDomainLookupByUUIDString(l->connection, uuid);
        if (d && is_starting(l, j, d))
                return -EINPROGRESS;
        if (a.error == 0)
                return d && survives(l, j, d) ? 1 : -EAGAIN;
        job_set_message(j, "%s", a.message);
        if (libvirt_is_lost(l) || (l->is_read_only && l->change_fd < 0))
                return -ENOTCONN;
        return d && is_active(d); /* another client may have started it first */
}

static bool is_late(const Job *j) {
        return now_boottime() >= j->request.request.received_usec + START_USEC;
}

/* Starts the domain, waiting for libvirtd if it is restarting. Sets the message on failure. maybe_started: the worker
 * that was to start the domain died. */
static bool start_with_retries(Libvirt *l, Job *j, const IntentFile *f, bool maybe_started) {
        uint64_t deadline = now_monotonic() + NO_QEMU_TIMEOUT_USEC;
        bool was_started = false;

        intent_drop_start_lock(f); /* left by another host's failed attempt to start it */
        for (unsigned n_failed = 0;;) {
                int r = try_to_start(l, j, f, maybe_started, was_started);

                if (r > 0)
                        return true;
                if (r == -ESTALE)
                        return false;
                if (r == -EINPROGRESS && now_monotonic() < j->request.deadline_usec) {
                        job_set_message(j, "its start does not end");
                        maybe_started = true;
                        loop_sleep(TRY_AGAIN_USEC);
                        deadline = now_monotonic() + NO_QEMU_TIMEOUT_USEC;
                        continue;
                }
                if (intent_take_start_cancellation(f)) {
                        job_set_message(j, "an off request has ended the start");
                        return false;
                }
                maybe_started = maybe_started || r == -ENOTCONN;
                was_started = was_started || r == -EAGAIN;
                /* libvirt's exit handler can also kill a starting QEMU, which looks like a failed start. */
                if (r == 0 && (l->version >= VERSION_EXIT_RACE_FIXED || ++n_failed >= TRIES_MAX))
                        return false;
                if (is_late(j) || (r == -EAGAIN && now_monotonic() >= deadline))
                        return false;
                loop_sleep(TRY_AGAIN_USEC);
        }
}

static bool start(Libvirt *l, Job *j, IntentFile *f, bool maybe_started) {
        libvirt_start_begins(f, j->lock_expiry_usec);
        f->content.started = start_with_retries(l, j, f, maybe_started);
        libvirt_start_has_ended(f);
        return f->content.started;
}

static void save_phase(IntentFile *f, IntentPhase phase) {
        f->content.phase = phase;
        intent_save(f);
}

/* True if the domain cannot have been started elsewhere in the meantime, or is active here. */
static bool may_start_late(Libvirt *l, Job *j) {
        _cleanup_domain_ virDomainPtr d = NULL;

        job_set_message(j, "too much time has passed, and it may have been started on another host");
        if (libvirt_connect(l, j) < 0 || libvirt_lookup_target(l, j, &d) <= 0 ||
                libvirt_describe(l, j, d, NULL) < 0)
                return false;
        if (j->result.power == POWER_OFF)
                libvirt_check_shut_off(l, j, d, true, NULL);
        return j->result.power == POWER_OFF || j->result.power == POWER_ON;
}

static void wait_for_exit_handler(const Libvirt *l, const IntentRecord *b) {
        uint64_t now = now_boottime(), handled = b->dead_usec + EXIT_HANDLER_USEC;

        if (l->proof_method == PROOF_BY_PIDFD && l->version < VERSION_EXIT_RACE_FIXED &&
                b->dead_usec > b->request.received_usec + STUCK_USEC && now < handled)
                loop_sleep(handled - now);
}

/* The last part of a reboot. */
static int start_again(Libvirt *l, Job *j, IntentFile *f, bool maybe_started) {
        char why[WORKER_MESSAGE_SIZE];

        wait_for_exit_handler(l, &f->content);
        if ((!is_late(j) || may_start_late(l, j)) && start(l, j, f, maybe_started))
                return succeed(j, WORKER_REBOOTED);
        memcpy(why, j->result.message, sizeof(why));
        succeed(j, WORKER_OFF_START_FAILED);
        job_set_message(j, "The domain is off, but was not restarted: %s", why);
        return 0;
}

/* The start lock is needed if another host could also start the domain. */
static bool needs_start_lock(Libvirt *l, const Job *j, const IntentRecord *b) {
        const FenceRequest *request = &j->request.request;

        if (!(j->request.flags & WORKER_JOB_HAS_PEERS))
                return false;
        if (request->exclusive || !l->connection ||
                migration_state_has_migrated(&marker_paths, request->uuid))
                return true;
        _cleanup_domain_ virDomainPtr d = virDomainLookupByUUIDString(l->connection, request->uuid);
        return d ? libvirt_is_shared(l, d) : !b->only_here;
}

static void record_for_repetition(const Job *j, const IntentFile *f, bool is_final) {
        WorkerEvent result = j->result;

        memcpy(result.labels, f->content.labels, sizeof(result.labels));
        completed_request_write(COMPLETED_REQUESTS_DIR, &j->request.request, &result, is_final);
}

static int after_termination(Libvirt *l, Job *j, IntentFile *f) {
        bool reboot = j->request.request.action == ACTION_REBOOT,
             maybe_started = f->content.phase == INTENT_START;
        int r;

        if (!maybe_started) {
                /* First: an executor stops waiting for it when the phase changes. */
                record_for_repetition(j, f, reboot && j->result.migration == WORKER_MIGRATION_NONE);
                intent_record_termination(f, l->uri, &j->request.request, j->result.proof,
                        reboot ? INTENT_START : INTENT_KILL);
        }
        if (!reboot)
                return succeed(j, WORKER_OFF_PROVEN);
        bool needs_lock = needs_start_lock(l, j, &f->content);
        j->lock_expiry_usec = needs_lock ? now_boottime() + START_LOCK_USEC : 0;
        Restart restart = job_ask_restart(j, needs_lock);
        if (restart == RESTART_UNLOCKED) {
                r = succeed(j, WORKER_OFF_START_FAILED);
                job_set_message(j,
                        "The domain is off, but was not restarted: not every host granted the start lock. Use \"on\" or virsh start");
        } else if (restart == RESTART_UNWANTED) {
                r = succeed(j, WORKER_OFF_PROVEN);
                job_set_message(j, "The domain stays off because of a concurrent off request");
        } else
                r = start_again(l, j, f, maybe_started);
        if (j->result.result == WORKER_REBOOTED)
                record_for_repetition(j, f, true);
        intent_remove_xml(f);
        return r;
}

/* Another request has already killed the domain, after this one was received or with the same idempotency key. */
static int reply_already_fenced(Job *j, const IntentRecord *b) {
        char id[AUDIT_ID_SIZE];

        audit_id_text(b->dead_request_id, id);
        succeed(j, WORKER_ALREADY_FENCED);
        job_set_message(j, "The domain was destroyed for request %s", id);
        memcpy(j->result.proof, b->proof, sizeof(j->result.proof));
        return 0;
}

static int switch_off(Libvirt *l, Job *j, virDomainPtr d, IntentFile *f) {
        const IntentRecord *b = &f->content;
        int r;

        if ((b->dead_usec > j->request.request.received_usec && strcmp(b->uri, l->uri) == 0) ||
                intent_is_repeated(b, l->uri, &j->request.request) ||
                (!d && intent_was_killed(b, l->uri) &&
                        !libvirt_has_migrated_away(l, j->request.request.uuid)))
                return reply_already_fenced(j, b);
        if (!d)
                return job_set_result(j, WORKER_NOT_FOUND,
                        "No domain has the UUID %s; this does not prove that it is not running",
                        j->request.request.uuid);
        r = libvirt_off(l, j, d, f);
        if (r <= OFF_REPLIED)
                return r;
        if (r == OFF_ALREADY)
                return j->result.result == WORKER_ALREADY_FENCED ? reply_already_fenced(j, b)
                                                                 : succeed(j, WORKER_ALREADY_OFF);
        return after_termination(l, j, f);
}

static void start_for_on(Libvirt *l, Job *j, IntentFile *f, bool maybe_started) {
        if (start(l, j, f, maybe_started))
                succeed(j, WORKER_ON);
}

static int switch_on(Libvirt *l, Job *j, virDomainPtr d, IntentFile *f) {
        QemuDomain p = libvirt_qemu_domain(j);
        IntentRecord *b = &f->content;
        int r = libvirt_describe(l, j, d, NULL);

        if (r < 0)
                return r;
        if (j->result.power == POWER_ON)
                return succeed(j, WORKER_ALREADY_ON);
        if (j->result.power == POWER_OFF)
                libvirt_check_shut_off(l, j, d, true, NULL);
        if (j->result.power != POWER_OFF &&
                !(j->result.power == POWER_NOT_HERE && j->request.request.exclusive)) {
                j->result.result = WORKER_FAILED; /* the message is set */
                return 0;
        }
        if (l->proof_method == PROOF_BY_PIDFD) {
                /* a second QEMU would corrupt the disk if the first is still writing to it */
                pid_t pid = 0;
                QemuFound found = qemu_find(&p, &pid);

                if (found != QEMU_NONE)
                        return libvirt_fail_found(j, found, pid);
        }
        j->lock_expiry_usec = j->request.request.exclusive ? now_boottime() + START_LOCK_USEC : 0;
        if (libvirt_begin(l, j) < 0)
                return 0;
        b->request = j->request.request;
        b->run = (DomainInstance){};
        memcpy(b->labels, j->result.labels, sizeof(b->labels));
        (void) snprintf(b->uri, sizeof(b->uri), "%s", l->uri);
        save_phase(f, INTENT_START);
        start_for_on(l, j, f, false);
        return 0;
}

static void complete(Job *j, IntentFile *f) {
        if (!j->granted)
                return;
        job_record(j);
        f->content.result = j->result;
        save_phase(f, INTENT_COMPLETED);
}

static bool is_mine(const Job *j, const IntentRecord *b) {
        return b->phase == INTENT_COMPLETED &&
               memcmp(b->request.id, j->request.request.id, sizeof(b->request.id)) == 0;
}

/* Continues from INTENT_KILL. libvirt may no longer know the domain. */
static int resume_kill(Libvirt *l, Job *j, IntentFile *f) {
        _cleanup_domain_ virDomainPtr d = NULL;
        int r = libvirt_lookup_target(l, j, &d);

        if (r >= 0)
                r = libvirt_off(l, j, d, f);
        return r == OFF_TERMINATED ? after_termination(l, j, f) : r < 0 ? r : 0;
}

/* Finishes the operation of a worker that died; it has already been granted. Returns -ENOTCONN if libvirtd is
 * unreachable and the operation remains unfinished, otherwise 0. */
static int finish(Libvirt *l, const Job *j, IntentFile *f) {
        const IntentRecord *b = &f->content;
        Job old = { .request = j->request, .fd = -1, .audit = j->audit, .granted = true };

        /* The executor is still waiting for this very request, and can take its start lock. */
        if (j->request.flags & WORKER_JOB_HAS_PEERS && j->request.kind == WORKER_JOB_ACT &&
                memcmp(b->request.id, j->request.request.id, sizeof(b->request.id)) == 0)
                old.fd = j->fd;
        old.lock_expiry_usec = b->request.exclusive ? b->request.received_usec + START_LOCK_USEC : 0;
        old.request.request = b->request;
        old.request.deadline_usec = now_monotonic() + JOB_FINISH_USEC;
        old.result = (WorkerEvent){ .kind = WORKER_EVENT_RESULT, .id = j->request.id };
        (void) snprintf(old.result.name, sizeof(old.result.name), "%s", b->request.name);
        (void) snprintf(old.result.uuid, sizeof(old.result.uuid), "%s", b->request.uuid);
        if (b->phase == INTENT_START && b->request.action == ACTION_ON)
                start_for_on(l, &old, f, true);
        else if (b->phase == INTENT_START) {
                memcpy(old.result.proof, b->proof, sizeof(old.result.proof));
                (void) after_termination(l, &old, f);
        } else if (resume_kill(l, &old, f) == -ENOTCONN)
                return -ENOTCONN;
        complete(&old, f);
        return 0;
}

typedef struct Finishing {
        Libvirt *l;
        Job *j;
} Finishing;

static bool finish_one(const char *uuid, void *userdata) {
        Finishing *x = userdata;
        IntentFile f;
        bool free = intent_open(INTENT_LOG_DIR, uuid, false, &f) >= 0;

        if (free && intent_is_unfinished(&f.content, x->l->uri))
                free = finish(x->l, x->j, &f) >= 0;
        intent_close(&f);
        return free;
}

int libvirt_finish(Libvirt *l, Job *j) {
        Finishing x = { l, j };

        if (!intent_each(INTENT_LOG_DIR, finish_one, &x))
                return job_fail(j, "Another worker is still executing an operation");
        j->result.result = WORKER_OK;
        return 0;
}

static int act(Libvirt *l, Job *j, IntentFile *f) {
        _cleanup_domain_ virDomainPtr d = NULL;
        int r = libvirt_lookup_target(l, j, &d);

        if (r < 0)
                return r;
        if (j->request.request.action != ACTION_ON)
                return switch_off(l, j, d, f);
        if (d)
                return switch_on(l, j, d, f);
        return job_set_result(j, WORKER_NOT_FOUND, "No domain has the UUID %s", j->request.request.uuid);
}

static int reply_not_run_since(Job *j, const IntentRecord *other) {
        if (other->request.action == ACTION_REBOOT)
                return reply_already_fenced(j, other);
        job_succeed(j, WORKER_ALREADY_OFF, "no-process");
        job_set_message(j, "The domain was off, and has not run since");
        return 0;
}

/* The process table has to prove it, since the start may have had several processes. */
static int prove_kill_during_start(Libvirt *l, Job *j, IntentFile *f) {
        f->content.request = j->request.request;
        f->content.run = (DomainInstance){};
        save_phase(f, INTENT_KILL);
        return resume_kill(l, j, f);
}

int libvirt_act(Libvirt *l, Job *j) {
        IntentFile f;
        LockResult lock = libvirt_lock_domain(l, j, &f);
        int r = 0;

        if (lock == LOCK_NOT_NEEDED)
                return reply_not_run_since(j, &f.content);
        if (lock == LOCK_FAILED) {
                job_record(j);
                return 0;
        }
        if (intent_is_unfinished(&f.content, l->uri))
                r = finish(l, j, &f);
        if (r < 0) {
                intent_close(&f);
                return r;
        }
        if (is_mine(j, &f.content)) {
                /* another worker completed it, but died before replying */
                j->result = f.content.result;
                j->result.id = j->request.id;
        } else
                r = lock == LOCK_AFTER_KILL ? prove_kill_during_start(l, j, &f) : act(l, j, &f);
        complete(j, &f);
        intent_close(&f);
        return r;
}
