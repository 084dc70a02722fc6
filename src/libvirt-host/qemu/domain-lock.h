/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Tells without a call when libvirt holds the lock of a domain for long. A lookup of that domain blocks, and keeps libvirt from defining or
 * creating any other meanwhile. */

#include "qemu/pid-file.h"

/* True if the domain's QEMU has exited, and its PID file and status file are still there. */
[[nodiscard]] bool qemu_has_left_files(const char *name);
/* The same, if the present libvirt daemon has yet to clean up. It may also report the domain as running then. The clean-up ends with
 * HOOKS_AFTER_STOP, which this does not show. */
[[nodiscard]] bool qemu_cleanup_is_pending(const char *name);

typedef enum HookOperations {
        HOOKS_BEFORE_START = 1 << 0, /* "migrate", "restore", "prepare" and "start" */
        HOOKS_AFTER_STOP = 1 << 1,
        HOOKS_AFTER_START = 1 << 2,
        HOOKS_WITHOUT_QEMU = HOOKS_BEFORE_START | HOOKS_AFTER_STOP,
        HOOKS_ALL = HOOKS_WITHOUT_QEMU | HOOKS_AFTER_START,
} HookOperations;

/* True if libvirt may be waiting for such a hook script of the domain. Without a name: of any. */
[[nodiscard]] bool qemu_waits_for_hook(const QemuDomain *qemu, HookOperations operations);

/* False only if libvirt waits for no program that could delay a start. A script that ends in "exec" loses its arguments, and a start can be
 * queued behind a script for any other domain. */
[[nodiscard]] bool qemu_may_delay_start(void);

/* True if libvirt waits for any program. */
[[nodiscard]] bool qemu_daemon_has_child(void);

/* The PID of the daemon that runs, or has last run, libvirt's QEMU driver; 0 if it is unknown. */
pid_t qemu_daemon_pid(void);
/* The PID of one of the domain's HOOKS_AFTER_STOP that an earlier daemon has left running, or 0. It holds no lock, but would take away what
 * the hooks of a new start set up. instance_usec: when the last instance began (CLOCK_BOOTTIME), or 0. Older processes do not count. */
pid_t qemu_find_orphaned_cleanup(const QemuDomain *qemu, uint64_t instance_usec);
