/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What /proc tells every user about a process. */

#include "base.h"

#include <sys/types.h>

/* Does this file (/proc/PID/cmdline, relative to `dir`) contain "-uuid" followed by `uuid`? 1 or 0.
 * -ENODATA: the process has no arguments. Other negative errno as from open() and read(). */
int process_has_uuid(int dir, const char *path, const char *uuid);

/* The same for "-incoming": the memory comes from another host or from an image. */
int process_is_incoming(int dir, const char *path);

typedef struct ProcessStat {
        char comm[64];
        char state;
        unsigned flags;
        long n_threads;
        uint64_t started_usec; /* CLOCK_BOOTTIME, to 10 ms */
} ProcessStat;

/* Reads /proc/PID/stat. 0 or negative errno. */
int process_stat(int dir, pid_t pid, ProcessStat *ret);

/* True for a kernel thread, and for a dead process that its parent has not yet waited for. */
bool process_is_kthread_or_zombie(const ProcessStat *s);

/* True if the name of its executable begins like QEMU's. */
bool process_is_qemu(const ProcessStat *s);

/* Reads a pid: decimal digits, perhaps a newline. -EBADMSG: anything else. Or as from read(). */
int process_read_pid(int fd, pid_t *ret);
