/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/domain-lock.h"

#include "basic/file-io.h"
#include "basic/marker.h"
#include "qemu/procfs.h"

#include <limits.h>
#include <stdio.h>

/* The time of the status file that a QEMU has left, or 0. */
static uint64_t left_status_usec(const char *name) {
        const QemuDomain qemu = qemu_domain(name, "");
        char file[PATH_MAX];

        if (!name[0] || strchr(name, '/') || !qemu_pid_file_is_left_over(&qemu))
                return 0;
        (void) snprintf(file, sizeof(file), "%s.xml", name);
        uint64_t usec = marker_time(QEMU_PIDS_DIR, file);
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

        return usec > 0 && usec >= marker_time(QEMU_PIDS_DIR, "driver.pid") &&
               usec <= clock_usec(CLOCK_REALTIME);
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

bool qemu_hook_runs(const QemuDomain *qemu, HookOperations operations) {
        _cleanup_(closedirp) DIR *dir = opendir(qemu->proc);
        char path[sizeof("/cmdline") + 16], arguments[PATH_MAX];
        ProcessStat stat;
        pid_t pid = 0;
        int r = -ENOENT;

        while (dir && (r = process_next(dir, &pid)) > 0) {
                /* Reading the command line of a QEMU blocks while that hangs on its storage. A hook may be named "qemu", too.
                 * libvirt does not wait for an orphan: one of an earlier daemon, or a subshell in the background. */
                if (process_stat(dirfd(dir), pid, &stat) >= 0 &&
                        ((process_is_qemu(&stat) && stat.n_threads > 1) ||
                                process_is_kthread_or_zombie(&stat) || stat.parent == 1))
                        continue;
                (void) snprintf(path, sizeof(path), "%d/cmdline", (int) pid);
                ssize_t n = read_file(dirfd(dir), path, 0, arguments, sizeof(arguments));
                if (n > 0 && is_hook(arguments, (size_t) n, qemu->name, operations))
                        return true;
        }
        return r < 0;
}
