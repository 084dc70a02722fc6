/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds a domain's QEMU process through libvirt's PID file. */

#include "state/directories.h"

#include <sys/types.h>

#define PROC_DIR "/proc"

/* The name of a domain's pid file. libvirt escapes it like XML: "a&b" has "a&amp;b.pid". */
int qemu_pid_file_name(const char *domain, char *ret, size_t size);

/* The reverse, in place. Returns false if the name is not that of a PID file. */
[[nodiscard]] bool qemu_domain_name(char *file);

/* A domain, and the directories in which to find its process. */
typedef struct QemuDomain {
        const char *proc; /* PROC_DIR */
        const char *pids; /* LIBVIRT_STATUS_DIR */
        const char *name;
        const char *uuid;
        StateDir helpers; /* DIR_HELPERS; see helper-record.h */
} QemuDomain;

static inline QemuDomain qemu_domain(const char *name, const char *uuid) {
        return (QemuDomain){ PROC_DIR, LIBVIRT_STATUS_DIR, name, uuid, DIR_HELPERS };
}

/* process_has_uuid() for this process and the domain's UUID. */
[[nodiscard]] int qemu_has_uuid(const QemuDomain *qemu, pid_t pid);

/* Opens a pidfd for the process in the domain's PID file. QEMU can write to that file, so the process must also hold
 * the lock on it or have "-uuid UUID" on its command line. The file is read again once the pidfd is open. Returns
 * -ENOENT if there is no PID file, -ESRCH if the process is gone or halted (halted.h), -EBADMSG if the file names another process or none,
 * or another negative errno if the check failed. */
int qemu_pidfd_open(const QemuDomain *qemu, pid_t *ret_pid);
/* True if that succeeds. False does not prove that there is none. */
[[nodiscard]] bool qemu_has_process(const QemuDomain *qemu);

/* True if the PID file names a process that has exited or halted. libvirt removes the file when it cleans up. */
[[nodiscard]] bool qemu_pid_file_is_left_over(const QemuDomain *qemu);

/* True if the process holds the lock on the open PID file. This comes from the kernel, so QEMU cannot fake it. */
[[nodiscard]] bool qemu_holds_lock(int pid_file, pid_t pid);

/* Returns the descriptor of the PID file, or a negative errno. The PID is not verified. */
int qemu_pid_file_open(const QemuDomain *qemu, pid_t *ret_pid);
