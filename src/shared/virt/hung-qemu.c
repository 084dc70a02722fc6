/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "hung-qemu.h"
#include "log.h"
#include "procfs.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>

/* The kernel has no event for a pending signal. */
enum { POLL_MS = 25 };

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

/* Returns false if the process exits first. */
static bool wait_until_hung(const QemuDomain *d, int pidfd, pid_t pid, uint64_t grace_usec) {
        struct pollfd exited = { .fd = pidfd, .events = POLLIN };
        uint64_t since = now_monotonic();

        while (poll(&exited, 1, POLL_MS) == 0)
                if (sigterm_is_pending(d, pid) != 1)
                        since = now_monotonic();
                else if (now_monotonic() - since >= grace_usec)
                        return true;
        return false;
}

static void kill_if_hung(const QemuDomain *d, int pidfd, pid_t pid, uint64_t grace_usec) {
        if (!wait_until_hung(d, pidfd, pid, grace_usec))
                return;
        /* First, because the destroy may return, and end this process, right after the signal. */
        log_info("QEMU process %d of domain %s does not react to SIGTERM, sending SIGKILL", (int) pid,
                d->uuid);
        if (pidfd_send_signal(pidfd, SIGKILL, NULL, 0) < 0 && errno != ESRCH)
                log_warning_errno(errno,
                        "Cannot send SIGKILL to the hung QEMU process %d of domain %s, waiting for libvirt to do so: %m",
                        (int) pid, d->uuid);
}

pid_t hung_qemu_watch(const QemuDomain *d, uint64_t grace_usec) {
        pid_t pid = 0, parent = getpid();
        _cleanup_close_ int pidfd = qemu_pidfd_open(d, &pid);

        if (pidfd < 0)
                return pidfd;
        /* The PID file is found by name, which another libvirt daemon may use for a different domain. */
        if (!has_uuid(d, pid))
                return -EBADMSG;
        /* An earlier SIGTERM would hide libvirt's. */
        if (sigterm_is_pending(d, pid) != 0)
                return -EALREADY;
        pid_t watcher = fork();
        if (watcher != 0)
                return watcher < 0 ? -errno : watcher;
        if (prctl(PR_SET_PDEATHSIG, SIGKILL) >= 0 && getppid() == parent)
                kill_if_hung(d, pidfd, pid, grace_usec);
        _exit(EXIT_SUCCESS);
}

void hung_qemu_unwatch(pid_t watcher) {
        if (watcher <= 0)
                return;
        (void) kill(watcher, SIGKILL);
        (void) TEMP_FAILURE_RETRY(waitpid(watcher, NULL, 0));
}
