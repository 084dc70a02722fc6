/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/hung-qemu.h"

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/pidfd.h"
#include "qemu/halted.h"
#include "qemu/procfs.h"

#include <limits.h>
#include <signal.h>
#include <stdio.h>

/* The kernel has no event for a pending signal. */
#define POLL_USEC (25 * USEC_PER_MSEC)
/* A healthy QEMU has exited by then. */
#define EXIT_USEC (100 * USEC_PER_MSEC)

enum { GENERATIONS_MAX = 16 };

/* If the PID is reused, the files in /proc describe another process. That is harmless: the signal goes through the pidfd,
 * which was opened first and then refers to a dead one. */

static int sigterm_is_pending(const QemuDomain *qemu, pid_t pid) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s/%d/status", qemu->proc, (int) pid);
        return process_has_pending(AT_FDCWD, path, SIGTERM);
}

bool hung_qemu_exits_within(const HungQemu *hung, uint64_t usec) {
        uint64_t deadline_usec = usec == UINT64_MAX ? usec : now_monotonic() + usec;

        do
                if (process_exits_within(hung->pidfd, min_usec(usec, POLL_USEC)) ||
                        qemu_is_halted(hung->domain->proc, hung->pid))
                        return true;
        while (now_monotonic() < deadline_usec);
        return false;
}

static bool is_descendant(int proc, pid_t pid, pid_t ancestor) {
        ProcessStat stat;

        for (unsigned i = 0; i < GENERATIONS_MAX && pid > 1 && process_stat(proc, pid, &stat) >= 0; i++) {
                pid = stat.parent;
                if (pid == ancestor)
                        return true;
        }
        return false;
}

/* They can only be told from other processes while the wrapper is alive. */
static void open_children(HungQemu *hung) {
        _cleanup_(closedirp) DIR *proc = opendir(hung->domain->proc);
        pid_t pid = 0;

        while (proc && hung->n_children < HUNG_QEMU_CHILDREN_MAX && process_next(proc, &pid) > 0) {
                _cleanup_close_ int pidfd = pidfd_open(pid, 0);

                if (pidfd >= 0 && is_descendant(dirfd(proc), pid, hung->pid) &&
                        qemu_has_uuid(hung->domain, pid) == 1)
                        hung->children[hung->n_children++] = TAKE(pidfd, -1);
        }
}

int hung_qemu_open(const QemuDomain *qemu, HungQemu *ret) {
        pid_t pid = 0;
        _cleanup_close_ int pidfd = qemu_pidfd_open(qemu, &pid);

        if (pidfd < 0)
                return pidfd;
        /* The PID file is found by name, which another libvirt daemon may use for a different domain. */
        if (qemu_has_uuid(qemu, pid) != 1)
                return -EBADMSG;
        *ret = (HungQemu){ qemu, pid, TAKE(pidfd, -1), .had_sigterm = sigterm_is_pending(qemu, pid) != 0 };
        if (!process_has_vcpu(qemu->proc, pid))
                open_children(ret);
        return 0;
}

void hung_qemu_close(HungQemu *hung) {
        hung->pidfd = safe_close(hung->pidfd);
        while (hung->n_children > 0)
                safe_close(hung->children[--hung->n_children]);
}

/* Returns false if the process exits or the destroy returns first. */
static bool wait_until_hung(const HungQemu *hung, const HungRules *rules) {
        uint64_t began = now_monotonic(), since = began;
        bool pending = false;

        for (;;) {
                if (process_exits_within(hung->pidfd, POLL_USEC))
                        return false;
                DestroyProgress progress =
                        rules->progress(!pending && now_monotonic() >= began + EXIT_USEC, rules->userdata);
                if (progress == DESTROY_RETURNED)
                        return false;
                pending = !hung->had_sigterm && sigterm_is_pending(hung->domain, hung->pid) == 1;
                if (!pending && progress != DESTROY_MAY_KILL)
                        since = now_monotonic();
                else if (now_monotonic() - since >= rules->grace_usec)
                        return true;
        }
}

static bool exits_after_flush(const HungQemu *hung, const HungRules *rules) {
        if (sigterm_is_pending(hung->domain, hung->pid) == 1 ||
                !rules->may_have_checkpoints(rules->userdata))
                return false;
        (void) pidfd_send_signal(hung->pidfd, SIGTERM, NULL, 0); /* libvirt may not have sent it yet */
        return process_exits_within(hung->pidfd, rules->flush_usec - rules->grace_usec);
}

static void kill_hung(const HungQemu *hung) {
        log_notice("QEMU process %d of domain %s does not exit on SIGTERM, sending SIGKILL", (int) hung->pid,
                hung->domain->uuid);
        if (pidfd_send_signal(hung->pidfd, SIGKILL, NULL, 0) < 0 && errno != ESRCH)
                log_warning_errno(errno,
                        "Cannot send SIGKILL to the hung QEMU process %d of domain %s, waiting for libvirt to do so: %m",
                        (int) hung->pid, hung->domain->uuid);
}

void hung_qemu_watch(const HungQemu *hung, const HungRules *rules) {
        if (wait_until_hung(hung, rules) && !exits_after_flush(hung, rules))
                kill_hung(hung);
        /* Now, because libvirt may take long to clean up, or die in the meantime. */
        if (hung->n_children > 0 && process_exits_within(hung->pidfd, EXIT_USEC))
                hung_qemu_kill_children(hung);
}

void hung_qemu_kill_children(const HungQemu *hung) {
        for (size_t i = 0; i < hung->n_children; i++) {
                if (process_exits_within(hung->children[i], 0))
                        continue;
                log_notice("The emulator of domain %s has left a child process behind, sending SIGKILL",
                        hung->domain->uuid);
                if (pidfd_send_signal(hung->children[i], SIGKILL, NULL, 0) < 0 && errno != ESRCH)
                        log_warning_errno(errno, "Cannot send SIGKILL to a process of domain %s: %m",
                                hung->domain->uuid);
        }
}
