/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Serves requests for a domain that another worker is starting, which may take minutes or hang. Avoids libvirt meanwhile:
 * while a hook script runs, a lookup of the domain blocks, and holds a lock that the start of any other domain needs. */

#include "jobs/slow-start.h"

#include "basic/file-io.h"
#include "basic/names.h"
#include "gate/start-lock.h"
#include "libvirt/call-limit.h"
#include "libvirt/event-loop.h"
#include "protocol/wire.h"
#include "sources/evaluate.h"

/* Shorter than the executor's wait for a start. */
#define SLOW_USEC (4 * USEC_PER_SEC)
#define POLL_USEC (100 * USEC_PER_MSEC)

static int open_process(const IntentRecord *record, pid_t *ret_pid) {
        const QemuDomain qemu = qemu_domain(record->request.name, record->request.uuid);

        return qemu_pidfd_open(&qemu, ret_pid);
}

int libvirt_start_begins(IntentFile *intent, uint64_t lock_expiry_usec) {
        if (intent->content.run.pid != 0 || intent->content.run.started_usec == 0) /* unless it is resumed */
                intent->content.run = (DomainInstance){ .started_usec = now_boottime() };
        intent_save(intent);
        (void) intent_take_start_cancellation(intent); /* of an earlier start */
        return start_lease_begin(STARTING_DIR, intent->uuid, lock_expiry_usec);
}

void libvirt_start_has_ended(IntentFile *intent, int lease) {
        pid_t pid = -1;

        safe_close(open_process(&intent->content, &pid));
        intent->content.run.pid = pid;
        start_lease_end(STARTING_DIR, intent->uuid, lease);
}

static bool is_being_started(const Libvirt *libvirt, const IntentRecord *record) {
        return record->phase == INTENT_START && record->run.pid == 0 && record->run.started_usec > 0 &&
               streq(record->uri, libvirt->uri) && libvirt->proof_method == PROOF_BY_PIDFD;
}

bool libvirt_resolve_slow_start(const Libvirt *libvirt, Job *job) {
        _cleanup_(closedirp) DIR *dir = opendir(STARTING_DIR);
        const char *target = job->input.target;
        const struct dirent *entry;
        IntentRecord record;

        while (dir && (entry = readdir(dir))) {
                intent_log_peek(INTENT_LOG_DIR, entry->d_name, &record);
                bool is_target = wire_is_uuid(target) ? uuid_equal(target, record.request.uuid)
                                                      : streq(target, record.request.name);
                if (!is_target || !is_being_started(libvirt, &record) ||
                        now_boottime() < record.run.started_usec + SLOW_USEC)
                        continue;
                job->result.result = WORKER_FOUND;
                job->result.power = POWER_ON;
                job->result.state = VIR_DOMAIN_PAUSED;
                memcpy(job->result.name, record.request.name, sizeof(job->result.name));
                memcpy(job->result.uuid, record.request.uuid, sizeof(job->result.uuid));
                memcpy(job->result.labels, record.labels, sizeof(job->result.labels));
                return true;
        }
        return false;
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

/* One look at the start. Returns LOCK_TAKEN to go on waiting, and LOCK_AFTER_KILL to do so after a kill. */
static LockResult check_other_start(Libvirt *libvirt, Job *job, const IntentRecord *other) {
        const FenceRequest *request = &job->input.request;
        const QemuDomain qemu = qemu_domain(other->request.name, other->request.uuid);
        DomainInstance starting = {};
        pid_t pid = 0;
        _cleanup_close_ int pidfd = open_process(other, &pid);

        if (pidfd == -ENOENT && request->action == ACTION_REBOOT && qemu_find(&qemu, &pid) == QEMU_NONE)
                return LOCK_NOT_NEEDED;
        if (pidfd < 0 || qemu_instance(&qemu, pid, &starting) < 0 || !has_not_run_yet(libvirt, job, pid))
                return LOCK_TAKEN;
        /* Once granted, an off request also ends a second attempt of that start. */
        if (request->action == ACTION_REBOOT ||
                (!job->granted && instance_is_later(&starting, request, other)))
                return LOCK_NOT_NEEDED;
        if (libvirt_begin(libvirt, job) < 0)
                return LOCK_FAILED;
        if (intent_cancel_start(INTENT_LOG_DIR, request->uuid) >= 0)
                (void) libvirt_change(libvirt, request->uuid, CHANGE_KILL);
        return LOCK_AFTER_KILL;
}

LockResult libvirt_lock_domain(Libvirt *libvirt, Job *job, IntentFile *ret) {
        const FenceRequest *request = &job->input.request;
        LockResult result = LOCK_TAKEN;
        int r;

        job_trace(job, "Taking the lock of the domain, which another worker may hold.");
        while ((r = intent_open(INTENT_LOG_DIR, request->uuid, request->action == ACTION_ON, ret)) ==
                -EAGAIN) {
                IntentRecord *other = &ret->content;

                intent_log_peek(INTENT_LOG_DIR, request->uuid, other);
                bool died_after_request =
                        other->dead_usec > request->received_usec && streq(other->uri, libvirt->uri);

                if (request->action == ACTION_REBOOT && other->phase == INTENT_START && died_after_request)
                        return LOCK_NOT_NEEDED;
                if (!libvirt->connection && is_being_started(libvirt, other))
                        return LOCK_NEEDS_LIBVIRT;
                if (call_limit_is_exceeded() && !job->granted)
                        return LOCK_NEEDS_LIBVIRT;
                LockResult step = is_being_started(libvirt, other) ? check_other_start(libvirt, job, other)
                                                                   : LOCK_TAKEN;
                if (step == LOCK_FAILED)
                        return step;
                job_reset(job);
                if (step == LOCK_NOT_NEEDED)
                        return step;
                if (step == LOCK_AFTER_KILL)
                        result = step;
                loop_sleep(POLL_USEC);
        }
        if (r >= 0)
                return result;
        job_fail(job, "Cannot lock the intent file of the domain: %s", strerror(-r));
        return LOCK_FAILED;
}
