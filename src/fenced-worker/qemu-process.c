/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu-process.h"
#include "basic/file-io.h"
#include "basic/pidfd.h"
#include "libvirt/event-loop.h"
#include "qemu/halted.h"
#include "qemu/helper-record.h"
#include "qemu/procfs.h"
#include "worker/job.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

/* The kernel has no event for a process that halts. */
#define HALT_POLL_USEC (100 * USEC_PER_MSEC)

int qemu_instance(const QemuDomain *qemu, pid_t pid, DomainInstance *ret) {
        _cleanup_close_ int proc = open(qemu->proc, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        ProcessStat stat = {};

        if (proc < 0)
                return -errno;
        int r = process_stat(proc, pid, &stat);
        if (r < 0)
                return r;
        *ret = (DomainInstance){ (int32_t) pid, stat.started_usec };
        return 0;
}

int qemu_instance_open(const QemuDomain *qemu, const DomainInstance *instance) {
        _cleanup_close_ int pidfd = instance->pid > 0 ? pidfd_open(instance->pid, 0) : -1;
        DomainInstance actual = {};

        if (pidfd < 0 || qemu_instance(qemu, instance->pid, &actual) < 0 ||
                actual.started_usec != instance->started_usec)
                return -1;
        return TAKE(pidfd, -1);
}

static int has_incoming_option(const QemuDomain *qemu, pid_t pid) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s/%d/cmdline", qemu->proc, (int) pid);
        return process_is_incoming(AT_FDCWD, path);
}

bool qemu_is_cold_boot(const QemuDomain *qemu, pid_t pid) {
        return qemu_has_uuid(qemu, pid) == 1 && has_incoming_option(qemu, pid) == 0;
}

bool qemu_is_incoming(const QemuDomain *qemu, pid_t pid) {
        return has_incoming_option(qemu, pid) == 1;
}

/* Opens the next PID file of another domain. Returns the descriptor, or -1 at the end. */
static int next_other_pid_file(const QemuDomain *qemu, DIR *dir, pid_t *ret_pid) {
        char own[NAME_MAX + 1] = "";
        const struct dirent *entry;

        (void) qemu_pid_file_name(qemu->name, own, sizeof(own));
        while (dir && (entry = readdir(dir))) {
                _cleanup_close_ int fd = -1;
                size_t n = strlen(entry->d_name);

                if (n <= 4 || !streq(entry->d_name + n - 4, ".pid") || streq(entry->d_name, own))
                        continue;
                fd = openat(dirfd(dir), entry->d_name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
                if (fd >= 0 && process_read_pid(fd, ret_pid) == 0)
                        return TAKE(fd, -1);
        }
        return -1;
}

/* True if another domain's PID file names this process, whose command line is already gone. */
static bool named_by_other(const QemuDomain *qemu, pid_t pid) {
        _cleanup_(closedirp) DIR *dir = opendir(qemu->pids);
        pid_t named = 0;

        for (int fd; named != pid && (fd = next_other_pid_file(qemu, dir, &named)) >= 0;)
                safe_close(fd);
        return named == pid;
}

/* After the main thread has exited, the other threads still show the command line. -ENODATA if none does. */
static int threads_have_uuid(const QemuDomain *qemu, pid_t pid) {
        _cleanup_(closedirp) DIR *dir = NULL;
        char path[PATH_MAX];
        pid_t thread = 0;

        (void) snprintf(path, sizeof(path), "%s/%d/task", qemu->proc, (int) pid);
        dir = opendir(path);
        if (!dir)
                return -errno;
        while (process_next(dir, &thread) > 0) {
                char file[sizeof("/cmdline") + 16];

                (void) snprintf(file, sizeof(file), "%d/cmdline", (int) thread);
                int r = process_has_uuid(dirfd(dir), file, qemu->uuid);
                if (r != -ENODATA && r != -ENOENT && r != -ESRCH)
                        return r;
        }
        return -ENODATA;
}

static QemuFound check_process(const QemuDomain *qemu, int proc, pid_t pid) {
        char path[sizeof("/cmdline") + 16];
        ProcessStat stat = {};

        (void) snprintf(path, sizeof(path), "%d/cmdline", (int) pid);
        int r = process_has_uuid(proc, path, qemu->uuid);
        if (r == -ENODATA) {
                r = process_stat(proc, pid, &stat);
                if (r == 0 && !process_is_kthread_or_zombie(&stat))
                        r = threads_have_uuid(qemu, pid);
        }
        if (r == 1)
                return QEMU_RUNNING;
        if (r == 0 || r == -ENOENT || r == -ESRCH)
                return QEMU_NONE; /* another domain's, or gone meanwhile */
        if (r == -ENODATA)
                /* Its memory is gone, but the process still exists. It may be waiting for writes
                 * that the disk never acknowledged. */
                return process_is_qemu(&stat) && !named_by_other(qemu, pid) ? QEMU_EXITING : QEMU_NONE;
        errno = -r;
        return QEMU_UNKNOWN;
}

/* Finds a QEMU that libvirt has lost track of, even if the name now has a different UUID. 0 if there is none. */
static pid_t find_by_pid_file(const QemuDomain *qemu) {
        pid_t pid = 0;
        _cleanup_close_ int fd = qemu->name[0] ? qemu_pid_file_open(qemu, &pid) : -1;

        return fd >= 0 && qemu_holds_lock(fd, pid) && !qemu_is_halted(qemu->proc, pid) ? pid : 0;
}

enum { OTHER_DOMAINS_MAX = 4096 };

/* The search after a kill. */
typedef struct Leftovers {
        const QemuKilled *killed;
        pid_t others[OTHER_DOMAINS_MAX]; /* the processes of other domains */
        size_t n_others;
} Leftovers;

static void list_other_domains(const QemuDomain *qemu, Leftovers *leftovers) {
        _cleanup_(closedirp) DIR *dir = opendir(qemu->pids);
        pid_t pid = 0;

        for (int fd; leftovers->n_others < OTHER_DOMAINS_MAX &&
                     (fd = next_other_pid_file(qemu, dir, &pid)) >= 0;) {
                if (qemu_holds_lock(fd, pid))
                        leftovers->others[leftovers->n_others++] = pid;
                safe_close(fd);
        }
}

/* The instance that libvirt has started since the kill, or zero. */
static DomainInstance find_later_instance(const QemuDomain *qemu, const QemuKilled *killed) {
        DomainInstance later = {};
        pid_t pid = 0;
        _cleanup_close_ int pidfd = qemu_pidfd_open(qemu, &pid);

        if (pidfd < 0 || qemu_instance(qemu, pid, &later) < 0 ||
                later.started_usec <= killed->instance.started_usec)
                return (DomainInstance){};
        return later;
}

/* libvirt writes the PID file before it executes the emulator, so call this after the process was found. */
static bool is_of_later_instance(const QemuDomain *qemu, const QemuKilled *killed, const ProcessStat *stat) {
        const DomainInstance later = find_later_instance(qemu, killed);

        return later.pid > 0 && stat->started_usec >= later.started_usec;
}

/* A helper can complete a write of the guest, as an exiting QEMU can. It is recorded before the kill, so call this after the search for QEMU. */
static QemuFound find_helper(const QemuDomain *qemu, const QemuKilled *killed, pid_t *ret_pid) {
        int r = helper_record_find(qemu, killed ? find_later_instance(qemu, killed).pid : 0, ret_pid);

        if (r >= 0)
                return r > 0 ? QEMU_EXITING : QEMU_NONE;
        errno = -r;
        return QEMU_UNKNOWN;
}

static QemuFound check_leftover(const QemuDomain *qemu, const Leftovers *leftovers, int proc, pid_t pid) {
        const QemuKilled *killed = leftovers->killed;
        ProcessStat stat = {};

        for (size_t i = 0; i < leftovers->n_others; i++)
                if (leftovers->others[i] == pid)
                        return QEMU_NONE;
        if (killed->had_vcpu && process_stat(proc, pid, &stat) >= 0 && !process_is_qemu(&stat))
                return QEMU_NONE;
        QemuFound found = check_process(qemu, proc, pid);
        if (found == QEMU_NONE || found == QEMU_UNKNOWN || process_stat(proc, pid, &stat) < 0)
                return found;
        bool may_be_child = !killed->had_vcpu && stat.started_usec >= killed->instance.started_usec;
        if (found == QEMU_EXITING && !may_be_child)
                return QEMU_NONE;
        return is_of_later_instance(qemu, killed, &stat) ? QEMU_NONE : found;
}

/* The process of an asynchronous teardown has QEMU's command line, but only frees its memory. The writes that it holds up count with their
 * disks. */
static bool can_run_guest(const QemuDomain *qemu, int proc, pid_t pid) {
        ProcessStat stat = {};

        if (process_stat(proc, pid, &stat) >= 0 && starts_with(stat.comm, "cleanup/"))
                return false;
        return !qemu_is_halted(qemu->proc, pid);
}

static QemuFound find_process(const QemuDomain *qemu, const QemuKilled *killed, pid_t *ret_pid) {
        _cleanup_(closedirp) DIR *dir = opendir(qemu->proc);
        Leftovers leftovers = { killed };
        QemuFound found = QEMU_NONE;
        pid_t found_pid = 0, pid = 0;
        int r = 0;

        if (!dir)
                return QEMU_UNKNOWN;
        /* If process 1 is hidden, so are the processes of other users (ProtectProc=, hidepid=). */
        if (faccessat(dirfd(dir), "1/cmdline", R_OK, 0) < 0) {
                errno = EACCES;
                return QEMU_UNKNOWN;
        }
        if (killed)
                list_other_domains(qemu, &leftovers);
        while (found != QEMU_RUNNING && (r = process_next(dir, &pid)) > 0) {
                QemuFound candidate = killed ? check_leftover(qemu, &leftovers, dirfd(dir), pid)
                                             : check_process(qemu, dirfd(dir), pid);
                if (candidate == QEMU_UNKNOWN)
                        return candidate;
                if (candidate != QEMU_NONE && can_run_guest(qemu, dirfd(dir), pid)) {
                        found = candidate;
                        found_pid = pid;
                }
        }
        if (r < 0)
                return QEMU_UNKNOWN;
        if (found == QEMU_NONE && !killed) {
                found_pid = find_by_pid_file(qemu);
                found = found_pid > 0 ? QEMU_RUNNING : QEMU_NONE;
        }
        if (found == QEMU_NONE)
                return find_helper(qemu, killed, ret_pid);
        *ret_pid = found_pid;
        return found;
}

QemuFound qemu_find(const QemuDomain *qemu, pid_t *ret_pid) {
        return find_process(qemu, NULL, ret_pid);
}

int qemu_await_end(const QemuDomain *qemu, int pidfd, pid_t pid, uint64_t deadline_usec) {
        while (!qemu_is_halted(qemu->proc, pid)) {
                int r = loop_wait(pidfd, NULL, min_usec(now_monotonic() + HALT_POLL_USEC, deadline_usec));

                if (r != 0 || now_monotonic() >= deadline_usec)
                        return r;
        }
        return 1;
}

QemuFound qemu_wait_for_exit(
        const QemuDomain *qemu, const QemuKilled *killed, uint64_t deadline_usec, pid_t *ret_pid) {
        for (;;) {
                _cleanup_close_ int pidfd = -1;
                pid_t pid;
                QemuFound found = find_process(qemu, killed, &pid);

                if (found == QEMU_NONE || found == QEMU_UNKNOWN)
                        return found;
                *ret_pid = pid;
                if (deadline_usec == 0)
                        return found;
                pidfd = pidfd_open(pid, 0);
                if (pidfd < 0 && errno == ESRCH)
                        continue;
                if (pidfd < 0)
                        return QEMU_UNKNOWN;
                int r = qemu_await_end(qemu, pidfd, pid, deadline_usec);
                if (r < 0)
                        errno = -r;
                if (r <= 0)
                        return r == 0 ? found : QEMU_UNKNOWN;
        }
}
