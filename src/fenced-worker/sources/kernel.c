/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "sources/kernel.h"

#include "basic/file-io.h"
#include "qemu/domain-files.h"
#include "qemu/domain-lock.h"
#include "qemu/halted.h"
#include "qemu/procfs.h"
#include "sources/writes.h"

#include <stdio.h>

/* From writing the status to launching QEMU. */
#define PREPARE_USEC (3 * USEC_PER_SEC)

static bool has_old_status(const char *name) {
        uint64_t usec = domain_file_time(LIBVIRT_STATUS_DIR, name);

        return usec > 0 && usec < clock_usec(CLOCK_REALTIME) - PREPARE_USEC;
}

/* Reading the command line of a hung process blocks, so it is left to the jobs that depend on it. */
static Emulator classify_emulator(const Observer *o, const QemuDomain *qemu, pid_t pid) {
        if (!o->intent && o->facts.libvirt.condition != CONDITION_PAUSED_STARTING)
                return EMULATOR_PREPARING;
        return qemu_is_cold_boot(qemu, pid)  ? EMULATOR_BOOTED
               : qemu_is_incoming(qemu, pid) ? EMULATOR_INCOMING
                                             : EMULATOR_PREPARING;
}

void observe_pid_file(Observer *o) {
        const QemuDomain qemu = observer_qemu(o);
        DomainInstance instance = {};
        pid_t pid = 0;
        _cleanup_close_ int pidfd = qemu_pidfd_open(&qemu, &pid);

        safe_close(o->emulator.pidfd);
        o->emulator = (OpenInstance){ .pidfd = -1 };
        if (pidfd < 0 || qemu_instance(&qemu, pid, &instance) < 0) {
                o->facts.pid_file =
                        (PidFileFacts){ .emulator = qemu_has_left_files(o->name) ? EMULATOR_EXITED
                                                                                 : EMULATOR_UNKNOWN,
                                .has_old_status = has_old_status(o->name) };
                return;
        }
        o->emulator = (OpenInstance){ TAKE(pidfd, -1),
                { instance, o->intent && process_has_vcpu(qemu.proc, pid) } };
        o->facts.pid_file = (PidFileFacts){ .emulator = classify_emulator(o, &qemu, pid),
                .is_later = o->intent && instance_is_later(&instance, &o->job->input.request, o->intent),
                .is_restart = o->intent && instance_is_restart(&instance, o->intent),
                .pid = pid };
}

/* Call at once after the search, for its errno. */
static Processes processes_of(Observer *o, QemuFound found) {
        switch (found) {
        case QEMU_NONE:
                return PROCESSES_NONE;
        case QEMU_RUNNING:
                return PROCESSES_RUNNING;
        case QEMU_EXITING:
                return PROCESSES_EXITING;
        default:
                COPY_STRING(o->error, strerror(errno));
                return PROCESSES_UNKNOWN;
        }
}

void observe_processes(Observer *o) {
        const QemuDomain qemu = observer_qemu(o);

        o->facts.processes = processes_of(o, qemu_find(&qemu, &o->found_pid));
}

void observe_target(Observer *o) {
        const OpenInstance *target = &o->target;
        int32_t pid = target->process.instance.pid;

        if (pid <= 0)
                return;
        bool has_ended = target->pidfd >= 0 &&
                         (qemu_is_halted(PROC_DIR, pid) || process_exits_within(target->pidfd, 0));
        o->facts.target = (TargetFacts){ target->pidfd < 0 ? TARGET_GONE
                                         : has_ended       ? TARGET_EXITED
                                                           : TARGET_ALIVE,
                pid };
}

/* A pidfd becomes readable when the process and all its threads are gone. */
void observe_exit(Observer *o) {
        const QemuDomain qemu = observer_qemu(o);
        uint64_t deadline_usec = o->job->input.deadline_usec;

        o->found_pid = o->target.process.instance.pid;
        job_trace(o->job, "Waiting for QEMU (process %d) and all its threads to exit.", (int) o->found_pid);
        if (o->target.pidfd >= 0 && !process_exits_within(o->target.pidfd, 0))
                observer_explain_wait(o, CAUSE_NOT_EXITED);
        if (o->target.pidfd >= 0 && qemu_await_end(&qemu, o->target.pidfd, o->found_pid, deadline_usec) != 1)
                o->facts.exit = PROCESSES_RUNNING;
        else
                o->facts.exit = processes_of(
                        o, qemu_wait_for_exit(&qemu, &o->target.process, deadline_usec, &o->found_pid));
}

void observe_corosync(Observer *o) {
        _cleanup_(closedirp) DIR *dir = opendir(PROC_DIR);
        ProcessStat stat;
        pid_t pid = 0;
        int r = -ENOENT;

        while (dir && (r = process_next(dir, &pid)) > 0)
                if (process_stat(dirfd(dir), pid, &stat) >= 0 && streq(stat.comm, "corosync"))
                        break;
        o->facts.corosync = r > 0 ? PRESENCE_YES : r == 0 ? PRESENCE_NO : PRESENCE_UNKNOWN;
}
