/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A helper is an empty file UUID/QEMU_PID.PID.STARTED, which needs neither a lock nor free space. */

#include "qemu/helper-record.h"

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/pidfd.h"
#include "protocol/wire.h"
#include "qemu/procfs.h"
#include "state/files.h"

#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>

enum { FILE_NAME_SIZE = 48, ADD_ATTEMPTS_MAX = 3 };

static const char *record_name(const QemuDomain *qemu, char ret[static WIRE_UUID_SIZE + 1]) {
        copy_string_sized(ret, WIRE_UUID_SIZE + 1, qemu->uuid);
        for (char *p = ret; *p; p++)
                *p = (char) tolower((unsigned char) *p);
        return ret;
}

int helper_record_open(const QemuDomain *qemu, bool create) {
        _cleanup_close_ int dir =
                state_subdir_open(qemu->helpers, record_name(qemu, (char[WIRE_UUID_SIZE + 1]){}), create);

        /* Its creator may have died before it could override its umask. */
        return dir >= 0 && create && fchmod(dir, 0755) < 0 ? -errno : TAKE(dir, -1);
}

static const char *file_name(const Helper *helper, char ret[static FILE_NAME_SIZE]) {
        (void) snprintf(ret, FILE_NAME_SIZE, "%d.%d.%" PRIu64, (int) helper->qemu_pid, (int) helper->pid,
                helper->started_usec);
        return ret;
}

static int add_file(const QemuDomain *qemu, const char *name) {
        _cleanup_close_ int dir = helper_record_open(qemu, true), fd = -1;

        if (dir < 0)
                return dir;
        fd = openat(dir, name, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0644);
        return fd < 0 ? -errno : 0;
}

int helper_record_add(const QemuDomain *qemu, const Helper *helper) {
        char name[FILE_NAME_SIZE];
        int r = -ENOENT;

        /* Another process may prune the directory while it is empty. */
        for (unsigned i = 0; r == -ENOENT && i < ADD_ATTEMPTS_MAX; i++)
                r = add_file(qemu, file_name(helper, name));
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
        _cleanup_close_ int fd = helper_record_open(qemu, false);

        if (fd < 0)
                return fd == -ENOENT ? 0 : fd;
        _cleanup_(closedirp) DIR *dir = fdopendir(fd);
        if (!dir)
                return -errno;
        fd = -1;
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
                (void) unlinkat(*(int *) userdata, file_name(helper, name), 0);
        return 0;
}

void helper_record_prune(const QemuDomain *qemu) {
        _cleanup_close_ int dir = helper_record_open(qemu, false);

        if (dir < 0)
                return;
        (void) each_helper(qemu, forget_if_exited, &dir);
        (void) state_subdir_remove(qemu->helpers, record_name(qemu, (char[WIRE_UUID_SIZE + 1]){}));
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
