/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Runs a function in a child process, because it may block for ever in libvirt, the resolver or a file system.
 * subprocess.h runs programs. Only the main thread may use this module.
 *
 * The child is killed when its parent dies. A child in uninterruptible sleep survives even that, so it inherits
 * no descriptor that would keep a lock, a connection or a pipe open: only standard error, and that is optional.
 * Signal masks and actions are inherited, and nothing here depends on them. */

#include "basic/base.h"

#include <sys/types.h>

enum {
        CHILD_RESULT_MAX = 4000, /* bytes */
        CHILD_ABANDONED_MAX = 64,
};

typedef struct ChildCall {
        /* Runs in the child, which then exits without flushing stdio, so it need not free anything. `result`
         * begins as zeros. `index` is 0 for child_call(). */
        void (*function)(const void *userdata, size_t index, void *result);
        const void *userdata;
        size_t result_size;
        uint64_t deadline_usec; /* CLOCK_MONOTONIC */
        bool is_silent; /* standard error is /dev/null, too */
} ChildCall;

/* Returns 0, -ETIMEDOUT, -ECHILD if the child has died without a result, or the error from creating it. The child
 * is ended as by child_kill(). If it was abandoned, the system call in which it sleeps may still take effect.
 * Fails with -EAGAIN while CHILD_ABANDONED_MAX abandoned children are left. */
int child_call(const ChildCall *call, void *ret_result);

/* Makes n calls at once, each in its own child, so that one that blocks does not hide the others. Fills in
 * results[i] and sets answered[i] for each that has returned, also on failure. Returns 0 if all have.
 * Creating thousands of children takes seconds, so that time is added to the deadline. */
int child_call_each(const ChildCall *call, size_t n, void *results, bool *answered);

/* For a child without a deadline. Returns as fork(2) does, but with a negative errno. The child keeps standard
 * error and keep_fd, which may be -1, and must end with _exit(). */
pid_t child_fork(int keep_fd);

/* Kills and reaps a child. One that has not died after 100 ms is abandoned, and reaped by a later call. */
void child_kill(pid_t pid);

/* Closes all descriptors but these two, of which each may be -1. Those below 3 are reopened as /dev/null. */
void child_close_fds(int keep_a, int keep_b);
