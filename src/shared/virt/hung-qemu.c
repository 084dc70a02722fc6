/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "hung-qemu.h"
#include "file-io.h"
#include "log.h"
#include "procfs.h"

#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/pidfd.h>

/* The kernel has no event for a pending signal. */
#define POLL_USEC (25 * USEC_PER_MSEC)
/* A healthy QEMU has exited by then. */
#define EXIT_USEC (100 * USEC_PER_MSEC)

enum { GENERATIONS_MAX = 16 };

/* If the PID is reused, these files describe another process. That is harmless: the signal goes through the pidfd,
 * which was opened first and then refers to a dead one. */
static bool has_uuid(const QemuDomain *d, pid_t pid) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s/%d/cmdline", d->proc, (int) pid);
        return process_has_uuid(AT_FDCWD, path, d->uuid) == 1;
}

static int sigterm_is_pending(const QemuDomain *d, pid_t pid) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s/%d/status", d->proc, (int) pid);
        return process_has_pending(AT_FDCWD, path, SIGTERM);
}

static bool exits_within(int pidfd, uint64_t usec) {
        return poll(&(struct pollfd){ .fd = pidfd, .events = POLLIN }, 1, (int) (usec / USEC_PER_MSEC)) > 0;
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
static void open_children(HungQemu *q) {
        _cleanup_(closedirp) DIR *proc = opendir(q->domain->proc);
        pid_t pid = 0;

        while (proc && q->n_children < HUNG_QEMU_CHILDREN_MAX && process_next(proc, &pid) > 0) {
                _cleanup_close_ int pidfd = pidfd_open(pid, 0);

                if (pidfd >= 0 && is_descendant(dirfd(proc), pid, q->pid) && has_uuid(q->domain, pid))
                        q->children[q->n_children++] = TAKE(pidfd, -1);
        }
}

int hung_qemu_open(const QemuDomain *d, HungQemu *ret) {
        pid_t pid = 0;
        _cleanup_close_ int pidfd = qemu_pidfd_open(d, &pid);

        if (pidfd < 0)
                return pidfd;
        /* The PID file is found by name, which another libvirt daemon may use for a different domain. */
        if (!has_uuid(d, pid))
                return -EBADMSG;
        *ret = (HungQemu){ d, pid, TAKE(pidfd, -1), .had_sigterm = sigterm_is_pending(d, pid) != 0 };
        if (!process_has_vcpu(d->proc, pid))
                open_children(ret);
        return 0;
}

void hung_qemu_close(HungQemu *q) {
        q->pidfd = safe_close(q->pidfd);
        while (q->n_children > 0)
                safe_close(q->children[--q->n_children]);
}

/* Returns false if the process exits or the destroy returns first. */
static bool wait_until_hung(const HungQemu *q, uint64_t grace_usec, DestroyWait wait, void *userdata) {
        uint64_t began = now_monotonic(), since = began;
        bool pending = false;

        for (;;) {
                uint64_t now = now_monotonic();
                DestroyProgress progress =
                        wait(now + POLL_USEC, !pending && now >= began + EXIT_USEC, userdata);

                if (progress == DESTROY_RETURNED || exits_within(q->pidfd, 0))
                        return false;
                pending = !q->had_sigterm && sigterm_is_pending(q->domain, q->pid) == 1;
                if (!pending && progress != DESTROY_LOCKED)
                        since = now_monotonic();
                else if (now_monotonic() - since >= grace_usec)
                        return true;
        }
}

static void kill_hung(const HungQemu *q) {
        log_info("QEMU process %d of domain %s does not exit on SIGTERM, sending SIGKILL", (int) q->pid,
                q->domain->uuid);
        if (pidfd_send_signal(q->pidfd, SIGKILL, NULL, 0) < 0 && errno != ESRCH)
                log_warning_errno(errno,
                        "Cannot send SIGKILL to the hung QEMU process %d of domain %s, waiting for libvirt to do so: %m",
                        (int) q->pid, q->domain->uuid);
}

void hung_qemu_watch(const HungQemu *q, uint64_t grace_usec, DestroyWait wait, void *userdata) {
        if (wait_until_hung(q, grace_usec, wait, userdata))
                kill_hung(q);
        /* Now, because libvirt may take long to clean up, or die in the meantime. */
        if (q->n_children > 0 && exits_within(q->pidfd, EXIT_USEC))
                hung_qemu_kill_children(q);
}

void hung_qemu_kill_children(const HungQemu *q) {
        for (size_t i = 0; i < q->n_children; i++) {
                if (exits_within(q->children[i], 0))
                        continue;
                log_info("The emulator of domain %s has left a child process behind, sending SIGKILL",
                        q->domain->uuid);
                if (pidfd_send_signal(q->children[i], SIGKILL, NULL, 0) < 0 && errno != ESRCH)
                        log_warning_errno(
                                errno, "Cannot send SIGKILL to a process of domain %s: %m", q->domain->uuid);
        }
}
