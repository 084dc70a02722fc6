/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "sources/pending-start.h"

#include "basic/file-io.h"
#include "qemu/hook-state.h"
#include "sources/evaluate.h"
#include "state/files.h"

/* Between two starts of a burst, libvirt may only be cleaning up. */
#define START_GAP_USEC (2 * USEC_PER_SEC)

static StartLease read_lease(const Libvirt *libvirt, const char *uuid) {
        return has_starter(libvirt) ? start_lease_read(DIR_LEASES, uuid) : (StartLease){};
}

bool start_is_being_attempted(const Libvirt *libvirt, const char *uuid) {
        return read_lease(libvirt, uuid).is_held;
}

int request_open_qemu(const FenceRequest *request, pid_t *ret_pid) {
        const QemuDomain qemu = qemu_domain(request->name, request->uuid);

        return qemu_pidfd_open(&qemu, ret_pid);
}

bool request_has_qemu(const FenceRequest *request) {
        const QemuDomain qemu = qemu_domain(request->name, request->uuid);

        return qemu_has_process(&qemu);
}

static bool libvirt_is_starting(const Libvirt *libvirt) {
        _cleanup_listing_ StateListing leases = state_list(DIR_LEASES);

        for (const char *uuid; (uuid = state_next(&leases));)
                if (start_is_being_attempted(libvirt, uuid))
                        return true;
        _cleanup_close_ int dir = state_dir_open(DIR_LEASES);
        return dir >= 0 && clock_usec(CLOCK_REALTIME) - file_time(dir, ".") < START_GAP_USEC;
}

static void find_booting_pid(Evaluation *e, void *userdata) {
        bool is_booting = fact_condition(e) == CONDITION_PAUSED_STARTING &&
                          fact_pid_file(e).emulator == EMULATOR_BOOTED;

        *(pid_t *) userdata = is_booting ? fact_pid_file(e).pid : 0;
}

static bool qemu_has_yet_to_boot(Libvirt *libvirt, Job *job, pid_t pid) {
        _cleanup_(observer_done) Observer o =
                observer_new(libvirt, job, SUBJECT_UUID, job->input.request.uuid);
        pid_t booting = 0;

        if (observer_evaluate(&o, find_booting_pid, &booting) < 0 || booting != pid)
                return false;
        observer_identify(&o);
        return true;
}

static bool has_yet_to_boot(const PendingObserver *o) {
        const QemuDomain qemu = qemu_domain(o->last->request.name, o->last->request.uuid);
        pid_t pid = 0;
        _cleanup_close_ int pidfd = qemu_pidfd_open(&qemu, &pid);

        if (pidfd == -ENOENT)
                return qemu_find(&qemu, &pid) == QEMU_NONE;
        return pidfd >= 0 && qemu_has_yet_to_boot(o->libvirt, o->job, pid);
}

static StartProgress read_report(PendingObserver *o) {
        if (!o->held)
                return held_last_progress(o->job->input.request.uuid);
        const HeldReport report = held_report_read(o->held);
        COPY_STRING(o->reason, report.reason);
        return report.progress;
}

static Audience find_audience(const Job *job) {
        if (!job_is_abandoned(job))
                return AUDIENCE_WAITS;
        return job_has_lost_requester(job) ? AUDIENCE_HAS_LEFT : AUDIENCE_NO_EXECUTOR;
}

static void observe(PendingObserver *o, PendingSource source, PendingFacts *f) {
        const FenceRequest *request = &o->job->input.request;

        switch (source) {
        case PENDING_SOURCE_RECORD:
                f->has_record = state_exists(DIR_HELD, request->uuid);
                break;
        case PENDING_SOURCE_CONTENT:
                f->record = held_read(request->uuid);
                break;
        case PENDING_SOURCE_REPORT:
                f->report = read_report(o);
                break;
        case PENDING_SOURCE_LEASE:
                f->lease = read_lease(o->libvirt, request->uuid);
                break;
        case PENDING_SOURCE_OTHER_STARTS:
                f->libvirt_is_starting = libvirt_is_starting(o->libvirt);
                break;
        case PENDING_SOURCE_HOOK:
                f->hook_is_active = hook_report_read(DIR_HOOK_RUN).state == HOOK_ACTIVE;
                break;
        case PENDING_SOURCE_INSTANCE:
                f->has_later_instance = held_has_instance_since(
                        request->uuid, request->name, o->held ? o->held->id : o->last->dead_usec);
                break;
        case PENDING_SOURCE_QEMU:
                f->has_qemu = request_has_qemu(request);
                break;
        case PENDING_SOURCE_GUEST:
                f->has_yet_to_boot = o->last && has_yet_to_boot(o);
                break;
        case PENDING_SOURCE_REQUESTER:
                f->audience = find_audience(o->job);
                break;
        case PENDING_SOURCE_LAST_KILL:
                f->can_repeat_kill = o->last && intent_was_killed(o->last, o->libvirt->uri);
                break;
        case PENDING_SOURCE_NONE:
                break;
        }
        f->observed |= 1U << source;
}

void pending_evaluate(
        PendingObserver *o, void (*rule)(PendingEvaluation *e, void *userdata), void *userdata) {
        assert(!o->held != !o->last);
        for (PendingFacts facts = {};;) {
                uint64_t now = now_monotonic(), deadline_usec = o->job->input.deadline_usec;
                PendingEvaluation e = { &facts };

                facts.now_usec = now_boottime();
                facts.left_usec = deadline_usec > now ? deadline_usec - now : 0;
                rule(&e, userdata);
                if (e.missing == PENDING_SOURCE_NONE)
                        return;
                observe(o, e.missing, &facts);
        }
}
