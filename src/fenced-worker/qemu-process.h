/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds a domain's QEMU process and checks with the kernel whether it has exited. libvirt alone cannot be trusted: 9.0
 * reports a successful destroy while the process is stuck in the kernel and may still write to the disk. */

#include "qemu/pid-file.h"
#include "worker/intent-log.h"

/* Gets the PID and start time that identify this instance. Returns a negative errno if the process does not exist. */
int qemu_instance(const QemuDomain *qemu, pid_t pid, DomainInstance *ret);

/* Opens a pidfd for the instance, even if it is a zombie. Returns -1 if its PID is free or belongs to another process by now. */
int qemu_instance_open(const QemuDomain *qemu, const DomainInstance *instance);

/* True if this is a QEMU with the domain's UUID that was neither migrated in nor restored. False before the exec(). */
bool qemu_is_cold_boot(const QemuDomain *qemu, pid_t pid);

/* True if this QEMU gets its memory from a migration or an image. */
bool qemu_is_incoming(const QemuDomain *qemu, pid_t pid);

typedef enum QemuFound {
        QEMU_UNKNOWN = 0, /* errno is set, for example because processes are hidden */
        QEMU_NONE, /* no QEMU process has this UUID */
        QEMU_RUNNING, /* a process has this UUID */
        /* a QEMU is exiting: its command line is empty, and no other domain's PID file names it. Or a helper of the domain is left */
        QEMU_EXITING,
} QemuFound;

/* Searches all processes for "-uuid UUID" or the lock on the domain's PID file. Sets *ret_pid only on a match. */
[[nodiscard]] QemuFound qemu_find(const QemuDomain *qemu, pid_t *ret_pid);

/* Returns 1 once the process has exited or halted (halted.h), 0 at the deadline, or a negative errno. Dispatches events meanwhile. */
int qemu_await_end(const QemuDomain *qemu, int pidfd, pid_t pid, uint64_t deadline_usec);

/* An instance whose process in the PID file has exited. That may have been a wrapper, with QEMU as its child. */
typedef struct QemuKilled {
        DomainInstance instance; /* zero if unknown */
        bool had_vcpu; /* it was no wrapper */
} QemuKilled;

/* Repeats qemu_find() and waits for each process to exit, until none is left or the deadline has passed (0: do not
 * wait). Returns the last result.
 *
 * With `killed`, ignores an instance that libvirt has started since. It then also avoids the command lines of unrelated
 * processes, because reading that of a hung one blocks. */
[[nodiscard]] QemuFound qemu_wait_for_exit(
        const QemuDomain *qemu, const QemuKilled *killed, uint64_t deadline_usec, pid_t *ret_pid);
