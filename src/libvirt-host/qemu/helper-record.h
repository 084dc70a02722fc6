/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Records which helper processes (helper-search.h) belong to a domain. A helper can outlive QEMU and all of libvirt's files, and then
 * nothing else links it to the domain. Root writes the record, and every user can read it. */

#include "qemu/pid-file.h"

typedef struct Helper {
        pid_t pid;
        uint64_t started_usec; /* as in ProcessStat */
        pid_t qemu_pid; /* identifies the instance of the domain */
} Helper;

/* The domain's directory, which also has its disks (writes/disk-record.h). Returns a descriptor or a negative errno. */
int helper_record_open(const QemuDomain *qemu, bool create);

/* 0 or a negative errno. */
int helper_record_add(const QemuDomain *qemu, const Helper *helper);

/* Forgets the helpers that have exited. */
void helper_record_prune(const QemuDomain *qemu);

/* Finds a helper that has not exited, except those of the instance `ignored_qemu_pid` (0: none). Returns 1, 0 if there is none, or a negative
 * errno. */
[[nodiscard]] int helper_record_find(const QemuDomain *qemu, pid_t ignored_qemu_pid, pid_t *ret_pid);

/* Sends SIGKILL to the helpers of an instance whose QEMU has exited. That QEMU was alive at alive_usec (CLOCK_BOOTTIME), which excludes a later
 * instance with the same PID. */
void helper_record_kill(const QemuDomain *qemu, pid_t qemu_pid, uint64_t alive_usec);

/* Waits this long (UINT64_MAX: no limit) for each helper of the instance. Returns 1 if all have exited, 0 if not, or a negative errno. */
[[nodiscard]] int helper_record_wait(const QemuDomain *qemu, pid_t qemu_pid, uint64_t usec);
