/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds a domain's QEMU process and checks with the kernel whether it has exited. libvirt alone cannot be trusted: 9.0
 * reports a successful destroy while the process is stuck in the kernel and may still write to the disk. */

#include "intent-log.h"

#include <sys/types.h>

#define PROC_DIR      "/proc"
#define QEMU_PIDS_DIR "/run/libvirt/qemu"

/* The name of a domain's pid file. libvirt escapes it like XML: "a&b" has "a&amp;b.pid". */
int qemu_pid_file_name(const char *domain, char *ret, size_t size);

/* The reverse, in place. Returns false if the name is not that of a PID file. */
bool qemu_domain_name(char *file);

/* A domain, and the directories in which to find its process. */
typedef struct QemuDomain {
        const char *proc; /* PROC_DIR */
        const char *pids; /* QEMU_PIDS_DIR */
        const char *name;
        const char *uuid;
} QemuDomain;

/* Opens a pidfd for the process in the domain's PID file. QEMU can write to that file, so the process must also hold
 * the lock on it or have "-uuid UUID" on its command line. The file is read again once the pidfd is open. Returns
 * -ENOENT if there is no PID file, -ESRCH if the process is gone, -EBADMSG if the file names another process or none,
 * or another negative errno if the check failed. */
int qemu_pidfd_open(const QemuDomain *d, pid_t *ret_pid);

/* Gets the PID and start time that identify this instance. Returns a negative errno if the process does not exist. */
int qemu_instance(const QemuDomain *d, pid_t pid, DomainInstance *ret);

/* True if this is a QEMU with the domain's UUID that was neither migrated in nor restored. False before the exec(). */
bool qemu_is_cold_boot(const QemuDomain *d, pid_t pid);

/* True if the process holds the lock on the open PID file. This comes from the kernel, so QEMU cannot fake it. */
bool qemu_holds_lock(int pid_file, pid_t pid);

typedef enum QemuFound {
        QEMU_UNKNOWN = 0, /* errno is set, for example because processes are hidden */
        QEMU_NONE, /* no QEMU process has this UUID */
        QEMU_RUNNING, /* a process has this UUID */
        /* a QEMU is exiting: its command line is empty, and no other domain's PID file names it */
        QEMU_EXITING,
} QemuFound;

/* Searches all processes for "-uuid UUID" or the lock on the domain's PID file. Sets *ret_pid only on a match. */
QemuFound qemu_find(const QemuDomain *d, pid_t *ret_pid);

/* Repeats qemu_find() and waits for each process to exit, until none is left or the deadline has passed (0: do not
 * wait). Returns the last result. With QEMU_NONE, *ret_waited tells whether an exit was observed. */
QemuFound qemu_wait_for_exit(const QemuDomain *d, uint64_t deadline_usec, pid_t *ret_pid, bool *ret_waited);
