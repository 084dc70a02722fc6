/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A helper is an empty file UUID/QEMU_PID.PID.STARTED, which needs neither a lock nor free space. */

#include "qemu/helper-record.h"

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/marker.h"
#include "qemu/procfs.h"

#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <sys/pidfd.h>
#include <sys/stat.h>

enum { FILE_NAME_SIZE = 48, ADD_ATTEMPTS_MAX = 3 };

static const char *record_path(const QemuDomain *qemu, char ret[static PATH_MAX]) {
        (void) snprintf(ret, PATH_MAX, "%s/%s", qemu->helpers, qemu->uuid);
        for (char *p = strrchr(ret, '/'); *p; p++)
                *p = (char) tolower((unsigned char) *p);
        return ret;
}

static const char *file_name(const Helper *helper, char ret[static FILE_NAME_SIZE]) {
        (void) snprintf(ret, FILE_NAME_SIZE, "%d.%d.%" PRIu64, (int) helper->qemu_pid, (int) helper->pid,
                helper->started_usec);
        return ret;
}

int helper_record_add(const QemuDomain *qemu, const Helper *helper) {
        char path[PATH_MAX], name[FILE_NAME_SIZE];
        int r = -ENOENT;

        (void) record_path(qemu, path);
        /* Another process may prune the directory while it is empty. */
        for (unsigned i = 0; r == -ENOENT && i < ADD_ATTEMPTS_MAX; i++) {
                r = marker_touch(path, file_name(helper, name), false);
                if (r >= 0 && chmod(path, 0755) < 0) /* regardless of the umask */
                        r = -errno;
        }
        return r;
}

/* Returns a pidfd, -ESRCH if the helper has exited with all its threads, or another negative errno. */
static int helper_open(const QemuDomain *qemu, const Helper *helper) {
        _cleanup_close_ int pidfd = pidfd_open(helper->pid, 0);
        ProcessStat stat = {};

        if (pidfd < 0) /* the number may be that of a thread by now */
                return errno == EINVAL || errno == ENOENT ? -ESRCH : -errno;
        _cleanup_close_ int proc = open(qemu->proc, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        int r = proc < 0 ? -errno : process_stat(proc, helper->pid, &stat);
        if (process_exits_within(pidfd, 0))
                return -ESRCH;
        if (r < 0)
                return r;
        return stat.started_usec == helper->started_usec ? TAKE(pidfd, -1) : -ESRCH;
}

/* `pidfd` is the result of helper_open(). */
typedef int (*HelperVisitor)(const QemuDomain *qemu, const Helper *helper, int pidfd, void *userdata);

/* Stops at the first result other than 0, and returns it. */
static int each_helper(const QemuDomain *qemu, HelperVisitor visit, void *userdata) {
        char path[PATH_MAX];

        if (!qemu->helpers)
                return 0;
        _cleanup_(closedirp) DIR *dir = opendir(record_path(qemu, path));
        if (!dir)
                return errno == ENOENT ? 0 : -errno;
        for (const struct dirent *entry; (entry = readdir(dir));) {
                Helper helper;

                if (sscanf(entry->d_name, "%d.%d.%" SCNu64, &helper.qemu_pid, &helper.pid,
                            &helper.started_usec) != 3)
                        continue;
                _cleanup_close_ int pidfd = helper_open(qemu, &helper);
                int r = visit(qemu, &helper, pidfd, userdata);
                if (r != 0)
                        return r;
        }
        return 0;
}

static int forget_if_exited(const QemuDomain *qemu, const Helper *helper, int pidfd, void *userdata) {
        char name[FILE_NAME_SIZE];

        if (pidfd == -ESRCH)
                (void) marker_remove(userdata, file_name(helper, name), false);
        return 0;
}

void helper_record_prune(const QemuDomain *qemu) {
        char path[PATH_MAX];

        (void) record_path(qemu, path);
        (void) each_helper(qemu, forget_if_exited, path);
        (void) rmdir(path);
}

/* What a visitor selects, and its result. */
typedef struct Selection {
        pid_t qemu_pid, found;
        uint64_t usec;
} Selection;

static int select_if_alive(const QemuDomain *qemu, const Helper *helper, int pidfd, void *userdata) {
        Selection *selection = userdata;

        if (pidfd == -ESRCH || helper->qemu_pid == selection->qemu_pid)
                return 0;
        selection->found = helper->pid;
        return pidfd < 0 ? pidfd : 1;
}

int helper_record_find(const QemuDomain *qemu, pid_t ignored_qemu_pid, pid_t *ret_pid) {
        Selection selection = { ignored_qemu_pid };
        int r = each_helper(qemu, select_if_alive, &selection);

        if (r > 0)
                *ret_pid = selection.found;
        return r;
}

static int kill_helper(const QemuDomain *qemu, const Helper *helper, int pidfd, void *userdata) {
        const Selection *selection = userdata;

        if (pidfd < 0 || helper->qemu_pid != selection->qemu_pid || helper->started_usec > selection->usec)
                return 0;
        log_debug("Helper process %d of domain %s has outlived QEMU, sending SIGKILL", (int) helper->pid,
                qemu->uuid);
        if (pidfd_send_signal(pidfd, SIGKILL, NULL, 0) < 0 && errno != ESRCH)
                log_warning_errno(errno,
                        "Cannot send SIGKILL to helper process %d of domain %s, waiting for libvirt to end it: %m",
                        (int) helper->pid, qemu->uuid);
        return 0;
}

void helper_record_kill(const QemuDomain *qemu, pid_t qemu_pid, uint64_t alive_usec) {
        (void) each_helper(qemu, kill_helper, &(Selection){ qemu_pid, .usec = alive_usec });
}

static int outlasts_wait(const QemuDomain *qemu, const Helper *helper, int pidfd, void *userdata) {
        const Selection *selection = userdata;

        if (pidfd == -ESRCH || helper->qemu_pid != selection->qemu_pid)
                return 0;
        return pidfd < 0 ? pidfd : !process_exits_within(pidfd, selection->usec);
}

int helper_record_wait(const QemuDomain *qemu, pid_t qemu_pid, uint64_t usec) {
        int r = each_helper(qemu, outlasts_wait, &(Selection){ qemu_pid, .usec = usec });

        return r < 0 ? r : r == 0;
}
