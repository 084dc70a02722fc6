/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Is a QEMU process of this host dead? The kernel tells. libvirt's word is not enough: 9.0 reports
 * a successful destroy while the process is stuck in the kernel and may still write to the disk. */

#include "intent-log.h"

#include <sys/types.h>

#define PROC_DIR      "/proc"
#define QEMU_PIDS_DIR "/run/libvirt/qemu"

/* The name of a domain's pid file. libvirt escapes it like XML: "a&b" has "a&amp;b.pid". */
int qemu_pid_file_name(const char *domain, char *ret, size_t size);

/* The reverse, in place: turns the file's name into the domain's. False if it is no pid file. */
bool qemu_domain_name(char *file);

/* Which domain, and where to look. */
typedef struct QemuDomain {
        const char *proc; /* PROC_DIR */
        const char *pids; /* QEMU_PIDS_DIR */
        const char *name;
        const char *uuid;
} QemuDomain;

/* Opens a pidfd on the QEMU process that the domain's pid file names. QEMU can write to that file,
 * so the process must either hold the lock on the file, which the kernel tells, or have "-uuid
 * UUID" among its arguments. The file is read again when the pidfd is open. -ENOENT: no pid file.
 * -ESRCH: the named process is gone. -EBADMSG: the file names another process, or none. Other
 * negative errno: could not find out. */
int qemu_pidfd_open(const QemuDomain *d, pid_t *ret_pid);

/* The run that this process is. 0, or negative errno if it does not exist. */
int qemu_instance(const QemuDomain *d, pid_t pid, DomainInstance *ret);

/* True if this is a QEMU with the domain's UUID, whose memory comes neither from another host nor
 * from an image. False also while the process has not yet become QEMU. */
bool qemu_is_cold_boot(const QemuDomain *d, pid_t pid);

/* Does this process hold the lock on an open pid file? The kernel tells, so QEMU cannot fake it. */
bool qemu_holds_lock(int pid_file, pid_t pid);

typedef enum QemuFound {
        QEMU_UNKNOWN = 0, /* errno is set, for example because processes are hidden */
        QEMU_NONE, /* no QEMU process has this UUID */
        QEMU_RUNNING, /* this one has */
        /* this QEMU is ending: it has no arguments, and no other domain's pid file names it */
        QEMU_EXITING,
} QemuFound;

/* Searches all processes for "-uuid UUID", and for the lock on the pid file of this name. *ret_pid is untouched if no process has it. */
QemuFound qemu_find(const QemuDomain *d, pid_t *ret_pid);

/* Searches, and waits for the end of each process that it finds, until it finds no more or the
 * deadline has passed (0: does not wait). Returns the last finding. With QEMU_NONE, *ret_waited
 * tells whether it saw a process end. */
QemuFound qemu_wait_for_exit(const QemuDomain *d, uint64_t deadline_usec, pid_t *ret_pid, bool *ret_waited);
