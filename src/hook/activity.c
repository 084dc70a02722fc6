/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "hook.h"

#include "basic/log.h"
#include "qemu/hook-state.h"
#include "qemu/procfs.h"
#include "state/files.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <sys/inotify.h>
#include <systemd/sd-daemon.h>

enum {
        IDLE_MSEC = 10000, /* for the watchdog, and for mounts and SELinux modules, which cause no event */
        POLL_MSEC = 500, /* if a watch is refused */
        DIRECTORY_EVENTS = IN_ATTRIB | IN_CREATE | IN_DELETE | IN_MOVE,
        /* A daemon writes to its lock file after locking it, and closes it however it ends. */
        FILE_EVENTS = DIRECTORY_EVENTS | IN_MODIFY | IN_CLOSE_WRITE,
};

void activity_record_call(void) {
        _cleanup_close_ int proc = open("/proc", O_PATH | O_DIRECTORY | O_CLOEXEC);
        ProcessStat wrapper;

        (void) safe_close(state_open(DIR_HOOK_RUN, HOOK_CALLED_NAME, O_WRONLY | O_CREAT));
        if (proc >= 0 && process_stat(proc, getppid(), &wrapper) >= 0)
                (void) hook_record_call(&hook_paths, wrapper.parent);
}

/* Watches as much of an absolute path as exists. From the top, so that nothing is created unnoticed in between. */
static bool watch_path(int inotify, const char *path) {
        char prefix[PATH_MAX];

        for (const char *end = path; *end;) {
                end = strchrnul(end + 1, '/');
                (void) snprintf(prefix, sizeof(prefix), "%.*s", (int) (end - path), path);
                if (inotify_add_watch(inotify, prefix, *end ? DIRECTORY_EVENTS : FILE_EVENTS) < 0)
                        return errno == ENOENT;
        }
        return true;
}

/* False if a change could go unnoticed. */
static bool watch_all(int inotify) {
        static const char report[] = HOOK_REPORT_PATH;
        char wrapper[PATH_MAX] = "";
        const char *const paths[] = { hook_paths.script, hook_paths.daemon_script, hook_paths.program,
                hook_paths.driver_lock, report, wrapper };
        bool complete = true;

        if (readlink(hook_paths.script, wrapper, sizeof(wrapper) - 1) > 0 && wrapper[0] != '/') {
                wrapper[0] = '\0';
                complete = false;
        }
        for (size_t i = 0; i < ELEMENTSOF(paths); i++)
                complete = watch_path(inotify, paths[i]) && complete;
        return complete;
}

/* The events are discarded, since every round examines everything. */
static void wait_for_change(int inotify, int msec) {
        char events[16384];

        if (poll(&(struct pollfd){ .fd = inotify, .events = POLLIN }, 1, msec) > 0 &&
                read(inotify, events, sizeof(events)) < 0)
                log_warning_errno(errno, "Failed to read inotify events, ignoring: %m");
}

int activity_watch(void) {
        /* If root has used up its inotify instances, every watch fails, and poll() ignores the descriptor. */
        _cleanup_close_ int inotify = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
        HookState logged = HOOK_UNKNOWN;

        for (;;) {
                bool complete = watch_all(inotify);

                hook_expire_calls(&hook_paths);
                const HookReport report = hook_report_make(&hook_paths);
                int r = hook_report_write(DIR_HOOK_RUN, &report);
                if (r < 0)
                        return log_error_errno(r,
                                "Failed to write " HOOK_REPORT_PATH
                                ": %m. Check that /run has space, and run: systemd-tmpfiles --create fence-virt.conf");
                if (report.state != logged && report.state == HOOK_ACTIVE)
                        log_info("The libvirt hook is active.");
                else if (report.state != logged)
                        log_warning("The libvirt hook is inactive (%s). See fence-virtctl doctor.",
                                hook_state_to_string(report.state));
                (void) sd_notify(false, logged == HOOK_UNKNOWN ? "READY=1" : "WATCHDOG=1");
                logged = report.state;
                wait_for_change(inotify, complete ? IDLE_MSEC : POLL_MSEC);
        }
}
