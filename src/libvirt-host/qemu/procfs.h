/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads world-readable process information from /proc and pidfds. */

#include "basic/base.h"

#include <dirent.h>
#include <sys/types.h>

/* Gets the next entry of /proc or /proc/PID/task. Returns 1, 0 at the end, or a negative errno. */
int process_next(DIR *dir, pid_t *ret);

/* True if one of its threads is named like a virtual CPU of QEMU: it runs a guest, and is not a wrapper. */
[[nodiscard]] bool process_has_vcpu(const char *proc, pid_t pid);

/* Returns 1 if the file (/proc/PID/cmdline, relative to `dir`) contains "-uuid" followed by `uuid`, 0 if not, -ENODATA
 * if the command line is empty, or a negative errno from open() or read(). */
[[nodiscard]] int process_has_uuid(int dir, const char *path, const char *uuid);

enum { PROCESS_ARGUMENT_SIZE = 64 };

/* The same for any UUID. Returns the argument of the first "-uuid", truncated. */
int process_get_uuid(int dir, const char *path, char ret[static PROCESS_ARGUMENT_SIZE]);

/* The same for "-incoming", which QEMU gets for an incoming migration or a restore. */
[[nodiscard]] int process_is_incoming(int dir, const char *path);

/* Returns 1 if the file (/proc/PID/status) shows a signal that was sent to the process and that no thread has taken, 0
 * if not, or a negative errno. */
[[nodiscard]] int process_has_pending(int dir, const char *path, int signal_number);

typedef struct ProcessStat {
        char comm[64];
        char state;
        pid_t parent, session;
        unsigned flags;
        long n_threads;
        unsigned long pending; /* the first 31 signals, if they were sent to this thread */
        uint64_t started_usec; /* CLOCK_BOOTTIME, to 10 ms */
} ProcessStat;

/* Reads /proc/PID/stat. 0 or negative errno. */
int process_stat(int dir, pid_t pid, ProcessStat *ret);

/* True if the process behind the pidfd has exited, or does so within the time. UINT64_MAX: no limit. */
[[nodiscard]] bool process_exits_within(int pidfd, uint64_t usec);

/* A zombie counts only once all its threads have exited. */
[[nodiscard]] bool process_is_kthread_or_zombie(const ProcessStat *s);

/* True if no thread of the process can return from the kernel again. Call it with the process's own stat. */
[[nodiscard]] bool process_is_doomed(int dir, pid_t pid, const ProcessStat *s);

/* False for a process that has only been forked, such as a subshell. */
[[nodiscard]] bool process_has_executed(const ProcessStat *s);

/* True if the name of its executable begins like QEMU's. */
[[nodiscard]] bool process_is_qemu(const ProcessStat *s);

/* Reads a PID file: decimal digits and an optional newline. Returns -EBADMSG for other contents, or read()'s error. */
int process_read_pid(int fd, pid_t *ret);
