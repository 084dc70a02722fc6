/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Serves requests for a domain that is being started, which may take minutes or hang. Avoids libvirt meanwhile:
 * while a hook script runs, a lookup of the domain blocks, and holds a lock that the start of any other domain needs. */

#include "jobs/slow-start.h"

#include "basic/file-io.h"
#include "basic/names.h"
#include "gate/start-lock.h"
#include "jobs/permit.h"
#include "jobs/start.h"
#include "libvirt/call-limit.h"
#include "libvirt/event-loop.h"
#include "libvirt/reports.h"
#include "protocol/wire.h"
#include "sources/evaluate.h"
#include "state/files.h"

/* Shorter than the executor's wait for a start. */
#define SLOW_USEC (4 * USEC_PER_SEC)
#define POLL_USEC (100 * USEC_PER_MSEC)

/* An autostart has no intent, and a cancelled start no record. */
static bool identify_start(Libvirt *libvirt, const char *uuid, WorkerEvent *ret) {
        _cleanup_(reports_done) Reports domains = {};
        IntentRecord record;

        COPY_STRING(ret->uuid, uuid);
        intent_log_peek(uuid, &record);
        if (streq(record.uri, libvirt->uri) && !held_has_instance_since(uuid, "", record.run.started_usec)) {
                COPY_STRING(ret->name, record.request.name);
                memcpy(ret->labels, record.labels, sizeof(ret->labels));
                return true;
        }
        const ReportedDomain *domain = reports_read(libvirt, uuid, READ_DEFINITIONS, &domains) < 0
                                               ? NULL
                                               : reports_find(&domains, uuid);
        if (!domain)
                return false;
        COPY_STRING(ret->name, domain->report.name);
        COPY_STRING(ret->labels, domain->report.labels);
        return true;
}

static bool find_start(Libvirt *libvirt, const char *target, WorkerEvent *ret) {
        _cleanup_listing_ StateListing leases = state_list(DIR_LEASES);

        for (const char *uuid; (uuid = state_next(&leases));) {
                if (!start_is_being_attempted(libvirt, uuid))
                        continue;
                const HeldStart held = held_read(uuid);
                if (wire_is_uuid(target) ? !uuid_equal(target, uuid)
                                         : held.name[0] && !streq(held.name, target))
                        continue;
                if (identify_start(libvirt, uuid, ret) && (wire_is_uuid(target) || streq(ret->name, target)))
                        return true;
        }
        return false;
}

bool libvirt_resolve_slow_start(Libvirt *libvirt, Job *job) {
        WorkerEvent found = job->result;

        if (!find_start(libvirt, job->input.target, &found))
                return false;
        job_trace(job, "Waiting for a start of the domain that is in progress.");
        while (now_boottime() < held_last_progress(found.uuid).attempt_usec + SLOW_USEC &&
                now_monotonic() + 2 * POLL_USEC < job->input.deadline_usec &&
                start_is_being_attempted(libvirt, found.uuid))
                loop_sleep(POLL_USEC / 10);
        if (!start_is_being_attempted(libvirt, found.uuid))
                return false;
        job->result = found;
        job->result.result = WORKER_FOUND;
        job->result.power = POWER_ON;
        job->result.state = VIR_DOMAIN_PAUSED;
        return true;
}

static void find_booting_pid(Evaluation *e, void *userdata) {
        bool is_booting = fact_condition(e) == CONDITION_PAUSED_STARTING &&
                          fact_pid_file(e).emulator == EMULATOR_BOOTED;

        *(pid_t *) userdata = is_booting ? fact_pid_file(e).pid : 0;
}

static bool has_not_run_yet(Libvirt *libvirt, Job *job, pid_t pid) {
        _cleanup_(observer_done) Observer o =
                observer_new(libvirt, job, SUBJECT_UUID, job->input.request.uuid);
        pid_t booting = 0;

        if (observer_evaluate(&o, find_booting_pid, &booting) < 0 || booting != pid)
                return false;
        observer_identify(&o);
        return true;
}

/* Another host may run the guest once the lease has expired, or its permit has ended. */
static bool lease_excludes_others(const char *uuid) {
        uint64_t expiry_usec = start_lease_read(DIR_LEASES, uuid).expiry_usec, now_usec = now_boottime();
        const HeldStart held = held_read(uuid);

        return (expiry_usec == 0 || now_usec < expiry_usec) && !start_permit_was_ended(&held, now_usec);
}

/* True if the guest has executed nothing here since that start began, and will boot if at all. */
static bool is_still_off(Libvirt *libvirt, Job *job, const IntentRecord *other) {
        const QemuDomain qemu = qemu_domain(other->request.name, other->request.uuid);
        pid_t pid = 0;
        _cleanup_close_ int pidfd = qemu_pidfd_open(&qemu, &pid);

        if (held_last_progress(other->request.uuid).cause != START_CAUSE_IN_PROGRESS)
                return false;
        if (pidfd == -ENOENT)
                return qemu_find(&qemu, &pid) == QEMU_NONE;
        return pidfd >= 0 && has_not_run_yet(libvirt, job, pid);
}

/* One look at the other worker's start. Returns LOCK_TAKEN to go on waiting. */
static LockResult meet_start(Libvirt *libvirt, Job *job, const IntentRecord *other, HeldStart *cancelled) {
        const FenceRequest *request = &job->input.request;

        if (fence_request_wish(request) == ACTION_OFF) {
                int r = start_cancel(libvirt, job, cancelled);

                return r > 0 ? LOCK_TAKEN : r == 0 ? LOCK_FAILED : LOCK_NEEDS_LIBVIRT;
        }
        if (request->action == ACTION_ON)
                return LOCK_TAKEN;
        /* That start ends with its request, and this one must not reply before it. */
        uint64_t began_usec =
                other->request.action == ACTION_ON ? other->run.started_usec : other->dead_usec;
        if (permit_may_be_kill(job, other) && now_boottime() < began_usec + START_REQUEST_USEC)
                return LOCK_TAKEN;
        if (other->dead_usec > request->received_usec || intent_is_repeated(other, libvirt->uri, request))
                return LOCK_NOT_NEEDED;
        if (!start_is_being_attempted(libvirt, request->uuid))
                return LOCK_TAKEN;
        if (!libvirt->connection)
                return LOCK_NEEDS_LIBVIRT;
        return lease_excludes_others(request->uuid) && is_still_off(libvirt, job, other) ? LOCK_NOT_NEEDED
                                                                                         : LOCK_TAKEN;
}

/* For a start that no worker waits for. Returns LOCK_TAKEN once a lookup cannot block on it. An off request cancels it instead. */
static LockResult await_held_start(Libvirt *libvirt, Job *job, const IntentRecord *last) {
        const FenceRequest *request = &job->input.request;

        if (fence_request_wish(request) == ACTION_OFF || intent_is_unfinished(last, libvirt->uri))
                return LOCK_TAKEN;
        while (start_is_being_attempted(libvirt, request->uuid)) {
                if (!libvirt->connection)
                        return LOCK_TAKEN;
                bool is_our_restart =
                        request->action == ACTION_REBOOT && intent_may_be_last(last, libvirt->uri) &&
                        !held_has_instance_since(request->uuid, request->name, last->dead_usec);
                bool is_nowhere_else = lease_excludes_others(request->uuid) ||
                                       (!(job->input.flags & WORKER_JOB_HAS_PEERS) &&
                                               intent_was_killed(last, libvirt->uri));
                if (is_our_restart && is_nowhere_else && is_still_off(libvirt, job, last))
                        return LOCK_NOT_NEEDED;
                job_reset(job);
                if (now_monotonic() + 2 * POLL_USEC >= job->input.deadline_usec)
                        return LOCK_NEEDS_LIBVIRT;
                loop_sleep(POLL_USEC);
        }
        return LOCK_TAKEN;
}

LockResult libvirt_lock_domain(Libvirt *libvirt, Job *job, IntentFile *ret, HeldStart *cancelled) {
        const FenceRequest *request = &job->input.request;
        int r;

        job_trace(job, "Taking the lock of the domain, which another worker may hold.");
        while ((r = intent_open(request->uuid, ret)) == -EAGAIN) {
                IntentRecord *other = &ret->content;

                intent_log_peek(request->uuid, other);
                if (call_limit_is_exceeded() && !job->granted)
                        return LOCK_NEEDS_LIBVIRT;
                LockResult step = other->phase == INTENT_START && streq(other->uri, libvirt->uri)
                                          ? meet_start(libvirt, job, other, cancelled)
                                          : LOCK_TAKEN;
                if (step == LOCK_FAILED)
                        return step;
                job_reset(job);
                if (step != LOCK_TAKEN)
                        return step;
                loop_sleep(POLL_USEC);
        }
        if (r >= 0)
                return await_held_start(libvirt, job, &ret->content);
        job_fail(job, "Cannot lock the intent file of the domain: %s", strerror(-r));
        return LOCK_FAILED;
}
