/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Serves requests for a domain that another worker is starting, which may take minutes or hang. Avoids libvirt meanwhile:
 * while a hook script runs, a lookup of the domain blocks, and holds a lock that the start of any other domain needs. */

#include "event-loop.h"
#include "file-io.h"
#include "libvirt-backend.h"
#include "names.h"
#include "start-lock.h"
#include "wire.h"

#include <stdio.h>
#include <strings.h>

/* Shorter than the executor's wait for a start. */
#define SLOW_USEC (4 * USEC_PER_SEC)
#define POLL_USEC (100 * USEC_PER_MSEC)

static int open_process(const IntentRecord *b, pid_t *ret_pid) {
        const QemuDomain p = qemu_domain(b->request.name, b->request.uuid);

        return qemu_pidfd_open(&p, ret_pid);
}

void libvirt_start_begins(IntentFile *f, uint64_t lock_expiry_usec) {
        if (f->content.run.pid != 0 || f->content.run.started_usec == 0) /* unless it is resumed */
                f->content.run = (DomainInstance){ .started_usec = now_boottime() };
        intent_save(f);
        (void) intent_take_start_cancellation(f); /* of an earlier start */
        start_lease_write(STARTING_DIR, f->uuid, lock_expiry_usec);
}

void libvirt_start_has_ended(IntentFile *f) {
        pid_t pid = -1;

        safe_close(open_process(&f->content, &pid));
        f->content.run.pid = pid;
        start_lease_remove(STARTING_DIR, f->uuid);
}

static bool is_being_started(const Libvirt *l, const IntentRecord *b) {
        return b->phase == INTENT_START && b->run.pid == 0 && b->run.started_usec > 0 &&
               strcmp(b->uri, l->uri) == 0 && l->proof_method == PROOF_BY_PIDFD;
}

bool libvirt_resolve_slow_start(const Libvirt *l, Job *j) {
        _cleanup_(closedirp) DIR *dir = opendir(STARTING_DIR);
        const char *target = j->request.target;
        const struct dirent *e;
        IntentRecord b;

        while (dir && (e = readdir(dir))) {
                intent_log_peek(INTENT_LOG_DIR, e->d_name, &b);
                bool is_target = wire_is_uuid(target) ? strcasecmp(target, b.request.uuid) == 0
                                                      : strcmp(target, b.request.name) == 0;
                if (!is_target || !is_being_started(l, &b) ||
                        now_boottime() < b.run.started_usec + SLOW_USEC)
                        continue;
                j->result.result = WORKER_FOUND;
                j->result.power = POWER_ON;
                j->result.state = VIR_DOMAIN_PAUSED;
                memcpy(j->result.name, b.request.name, sizeof(j->result.name));
                memcpy(j->result.uuid, b.request.uuid, sizeof(j->result.uuid));
                memcpy(j->result.labels, b.labels, sizeof(j->result.labels));
                return true;
        }
        return false;
}

bool instance_is_later(
        const DomainInstance *instance, const FenceRequest *request, const IntentRecord *last) {
        const DomainInstance *start = &last->run;
        bool is_ours = last->phase == INTENT_START || (last->started && start->pid == instance->pid);

        if (request->action == ACTION_OFF && is_ours && start->started_usec > 0 &&
                start->started_usec < request->received_usec &&
                start->started_usec + SLOW_USEC < instance->started_usec)
                return false;
        return instance->started_usec > request->received_usec + 20 * USEC_PER_MSEC;
}

static bool has_not_run_yet(Libvirt *l, Job *j, pid_t pid) {
        _cleanup_domain_ virDomainPtr d = NULL;
        int reason = 0;

        if (libvirt_lookup_target(l, j, &d) <= 0 || libvirt_describe(l, j, d, &reason) < 0)
                return false;
        const QemuDomain p = libvirt_qemu_domain(j);
        return j->result.state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_STARTING_UP &&
               qemu_is_cold_boot(&p, pid);
}

/* One look at the start. Returns LOCK_TAKEN to go on waiting, and LOCK_AFTER_KILL to do so after a kill. */
static LockResult look_at_start(Libvirt *l, Job *j, const IntentRecord *other) {
        const FenceRequest *request = &j->request.request;
        const QemuDomain p = qemu_domain(other->request.name, other->request.uuid);
        DomainInstance starting = {};
        pid_t pid = 0;
        _cleanup_close_ int pidfd = open_process(other, &pid);

        if (pidfd == -ENOENT && request->action == ACTION_REBOOT && qemu_find(&p, &pid) == QEMU_NONE)
                return LOCK_NOT_NEEDED;
        if (pidfd < 0 || qemu_instance(&p, pid, &starting) < 0 || !has_not_run_yet(l, j, pid))
                return LOCK_TAKEN;
        /* Once granted, an off request also ends a second attempt of that start. */
        if (request->action == ACTION_REBOOT ||
                (!j->granted && instance_is_later(&starting, request, other)))
                return LOCK_NOT_NEEDED;
        if (libvirt_begin(l, j) < 0)
                return LOCK_FAILED;
        if (intent_cancel_start(INTENT_LOG_DIR, request->uuid) >= 0)
                (void) libvirt_change(l, request->uuid, CHANGE_KILL);
        return LOCK_AFTER_KILL;
}

LockResult libvirt_lock_domain(Libvirt *l, Job *j, IntentFile *ret) {
        const FenceRequest *request = &j->request.request;
        LockResult result = LOCK_TAKEN;
        int r;

        while ((r = intent_open(INTENT_LOG_DIR, request->uuid, request->action == ACTION_ON, ret)) ==
                -EAGAIN) {
                IntentRecord *other = &ret->content;

                intent_log_peek(INTENT_LOG_DIR, request->uuid, other);
                if (other->phase == INTENT_START && other->dead_usec > request->received_usec &&
                        strcmp(other->uri, l->uri) == 0 && request->action == ACTION_REBOOT)
                        return LOCK_NOT_NEEDED;
                LockResult step = is_being_started(l, other) ? look_at_start(l, j, other) : LOCK_TAKEN;
                if (step == LOCK_FAILED)
                        return step;
                job_reset(j);
                if (step == LOCK_NOT_NEEDED)
                        return step;
                if (step == LOCK_AFTER_KILL)
                        result = step;
                loop_sleep(POLL_USEC);
        }
        if (r >= 0)
                return result;
        job_fail(j, "Cannot lock the intent file of the domain: %s", strerror(-r));
        return LOCK_FAILED;
}
