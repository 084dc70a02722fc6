/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Serves requests for a domain that another worker is starting, which may take minutes or hang. Avoids libvirt meanwhile:
 * while a hook script runs, a lookup of the domain blocks, and holds a lock that the start of any other domain needs. */

#include "basic/file-io.h"
#include "basic/names.h"
#include "gate/held-start.h"
#include "gate/start-lock.h"
#include "libvirt/backend.h"
#include "libvirt/call-limit.h"
#include "libvirt/event-loop.h"
#include "protocol/wire.h"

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

bool instance_is_later(
        const DomainInstance *instance, const FenceRequest *request, const IntentRecord *last) {
        bool is_of_last = last->phase == INTENT_START || (last->started && last->run.pid == instance->pid);
        bool was_accepted_earlier = is_of_last ? last->request.received_usec <= request->received_usec
                                               : held_made_last_start(request->uuid);

        if (fence_request_wish(request) == ACTION_OFF && was_accepted_earlier)
                return false;
        return instance->started_usec > request->received_usec + 20 * USEC_PER_MSEC;
}

static bool has_not_run_yet(Libvirt *libvirt, Job *job, pid_t pid) {
        _cleanup_domain_ virDomainPtr domain = NULL;
        int reason = 0;

        if (libvirt_lookup_target(libvirt, job, &domain) <= 0 ||
                libvirt_describe(libvirt, job, domain, &reason) < 0)
                return false;
        const QemuDomain qemu = libvirt_qemu_domain(job);
        return job->result.state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_STARTING_UP &&
               qemu_is_cold_boot(&qemu, pid);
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
                if (libvirt->is_direct && is_being_started(libvirt, other))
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
