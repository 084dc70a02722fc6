/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/domain-lock.h"

#include "basic/file-io.h"
#include "basic/names.h"
#include "qemu/domain-files.h"
#include "qemu/procfs.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

/* The time of the status file that a QEMU has left, or 0. */
static uint64_t left_status_usec(const char *name) {
        const QemuDomain qemu = qemu_domain(name, "");

        if (!name[0] || strchr(name, '/') || !qemu_pid_file_is_left_over(&qemu))
                return 0;
        uint64_t usec = domain_file_time(LIBVIRT_STATUS_DIR, name);
        return usec == UINT64_MAX ? 0 : usec;
}

bool qemu_has_left_files(const char *name) {
        return left_status_usec(name) > 0;
}

/* A daemon writes driver.pid when it starts, and then the status of each domain that it takes over. One that dies during a clean-up can
 * leave a status that its successor refuses to load, and never removes. A step of the clock can mislead the comparison, so a
 * status from the future is left to a lookup, and no rule relies on the result. */
bool qemu_cleanup_is_pending(const char *name) {
        uint64_t usec = left_status_usec(name);

        return usec > 0 && usec >= file_time(AT_FDCWD, LIBVIRT_DRIVER_PID_PATH) &&
               usec <= clock_usec(CLOCK_REALTIME);
}

pid_t qemu_daemon_pid(void) {
        _cleanup_close_ int pid_file = open_readonly(AT_FDCWD, LIBVIRT_DRIVER_PID_PATH, 0);
        pid_t pid;

        return pid_file >= 0 && process_read_pid(pid_file, &pid) >= 0 ? pid : 0;
}

/* libvirt passes NAME OPERATION SUBOPERATION. */
static bool is_hook(const char *arguments, size_t size, const char *name, HookOperations operations) {
        static const struct {
                HookOperations group;
                const char *operation, *suboperation;
        } hooks[] = {
                { HOOKS_BEFORE_START, "migrate", "begin" },
                { HOOKS_BEFORE_START, "restore", "begin" },
                { HOOKS_BEFORE_START, "prepare", "begin" },
                { HOOKS_BEFORE_START, "start", "begin" },
                { HOOKS_AFTER_START, "started", "begin" },
                { HOOKS_AFTER_STOP, "stopped", "end" },
                { HOOKS_AFTER_STOP, "release", "end" },
        };
        char wanted[NAME_MAX + 32];

        for (size_t i = 0; i < ELEMENTSOF(hooks); i++) {
                int n = snprintf(wanted, sizeof(wanted), "%c%.255s%c%s%c%s", 0, name, 0, hooks[i].operation,
                        0, hooks[i].suboperation);
                size_t skipped = name[0] ? 0 : 1;

                if (hooks[i].group & operations &&
                        memmem(arguments, size, wanted + skipped, (size_t) n + 1 - skipped))
                        return true;
        }
        return false;
}

/* The processes that count as hooks if they have a hook's arguments. A job that a hook has put in the background may have those too. */
typedef struct HookSearch {
        HookOperations operations;
        pid_t parent; /* 0: any */
        uint64_t after_usec, until_usec; /* when it has started */
        const char *path; /* a part of its command line, or "" */
} HookSearch;

static bool may_be_hook(const ProcessStat *stat, const HookSearch *search) {
        /* Reading the command line of a QEMU blocks while that hangs on its storage. A hook may be named "qemu", too. */
        if ((process_is_qemu(stat) && stat->n_threads > 1) || process_is_kthread_or_zombie(stat))
                return false;
        return (search->parent == 0 || stat->parent == search->parent) && process_has_executed(stat) &&
               stat->started_usec >= search->after_usec && stat->started_usec <= search->until_usec;
}

/* Returns the PID of such a hook, 0 if there is none, or a negative errno. */
static pid_t find_hook(const QemuDomain *qemu, const HookSearch *search) {
        _cleanup_(closedirp) DIR *dir = opendir(qemu->proc);
        char path[sizeof("/cmdline") + 16], arguments[PATH_MAX];
        ProcessStat stat;
        pid_t pid = 0;
        int r = -ENOENT;

        while (dir && (r = process_next(dir, &pid)) > 0) {
                if (process_stat(dirfd(dir), pid, &stat) >= 0 && !may_be_hook(&stat, search))
                        continue;
                (void) snprintf(path, sizeof(path), "%d/cmdline", (int) pid);
                ssize_t n = read_file(dirfd(dir), path, 0, arguments, sizeof(arguments));
                if (n > 0 && is_hook(arguments, (size_t) n, qemu->name, search->operations) &&
                        memmem(arguments, (size_t) n, search->path, strlen(search->path)))
                        return pid;
        }
        return r;
}

/* libvirt waits only for its own child. That may have executed another program. */
bool qemu_waits_for_hook(const QemuDomain *qemu, HookOperations operations) {
        return find_hook(qemu, &(HookSearch){ operations, qemu_daemon_pid(), 0, UINT64_MAX, "" }) != 0;
}

/* libvirt holds no lock while these programs copy a guest's memory. A script may have executed ssh too, but not with that command. */
static bool copies_memory(int proc, pid_t pid, const ProcessStat *stat) {
        static const char *const programs[] = { "libvirt_iohelpe", "bzip2", "gzip", "lzop", "xz", "zstd" };
        static const char command[] = "virt-ssh-helper";
        char path[sizeof("/cmdline") + 16], arguments[PATH_MAX];

        for (size_t i = 0; i < ELEMENTSOF(programs); i++)
                if (streq(stat->comm, programs[i]))
                        return true;
        if (!streq(stat->comm, "ssh"))
                return false;
        (void) snprintf(path, sizeof(path), "%d/cmdline", (int) pid);
        ssize_t n = read_file(proc, path, 0, arguments, sizeof(arguments));
        return n > 0 && memmem(arguments, (size_t) n, command, strlen(command));
}

/* QEMU and its helpers are no children of the daemon. A script that has exited counts until libvirt has gone on. */
bool qemu_may_delay_start(void) {
        _cleanup_(closedirp) DIR *dir = opendir(PROC_DIR);
        pid_t daemon = qemu_daemon_pid(), pid = 0;
        ProcessStat stat;
        int r = -ENOENT;

        if (daemon == 0)
                return false;
        while (dir && (r = process_next(dir, &pid)) > 0)
                if (process_stat(dirfd(dir), pid, &stat) >= 0 && stat.parent == daemon &&
                        !copies_memory(dirfd(dir), pid, &stat))
                        return true;
        return r < 0;
}

bool qemu_daemon_has_child(void) {
        _cleanup_(closedirp) DIR *dir = opendir(PROC_DIR);
        pid_t daemon = qemu_daemon_pid(), pid = 0;
        ProcessStat stat;

        while (dir && daemon > 0 && process_next(dir, &pid) > 0)
                if (process_stat(dirfd(dir), pid, &stat) >= 0 && stat.parent == daemon)
                        return true;
        return false;
}

/* The parent does not tell such a hook from a job of an earlier one, so only the script itself counts. */
pid_t qemu_find_orphaned_cleanup(const QemuDomain *qemu, uint64_t instance_usec) {
        _cleanup_close_ int proc = open(qemu->proc, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        ProcessStat daemon;

        if (proc < 0 || process_stat(proc, qemu_daemon_pid(), &daemon) < 0 ||
                daemon.started_usec < instance_usec)
                return 0;
        pid_t pid = find_hook(qemu, &(HookSearch){ HOOKS_AFTER_STOP, 1, instance_usec, daemon.started_usec,
                                            LIBVIRT_CONFDIR "/hooks/qemu" });
        return pid > 0 ? pid : 0;
}
