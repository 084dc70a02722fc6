/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Runs a program, captures its output, and kills everything that it leaves behind. */

#include "basic/base.h"

enum { SUBPROCESS_OUTPUT_MAX = 1024 * 1024 }; /* bytes per stream; more is an error */

typedef struct Subprocess {
        const char *path;
        const char *const *argv; /* begins with the path. NULL: only the path */
        const char *input; /* passed on stdin; contains secrets */
        uint64_t deadline_usec; /* CLOCK_MONOTONIC */
        int watch; /* kills the program when readable; -1: none */
        int stop_signal; /* which it gets shortly before it is killed for either; 0: none */

        /* NUL-terminated stdout and stderr; release with subprocess_done(). */
        char *output, *errors;
} Subprocess;

/* Returns the exit status, or -ETIMEDOUT, -ECANCELED (`watch`), -EFBIG (too much output), -EINTR (killed by a signal),
 * or the error from starting it.
 *
 * On return no descendant is left, even one that has daemonized. The exception is -EDEADLK: a process cannot be killed,
 * and the caller must exit to ensure that it does nothing more. */
int subprocess_run(Subprocess *r);

void subprocess_done(Subprocess *r);

typedef enum SpawnMode {
        SPAWN_INHERIT = 0, /* the signal mask, too */
        SPAWN_UNBLOCKED, /* with no signals blocked */
        SPAWN_ISOLATED, /* also in a new session, with default signal actions and only three descriptors */
} SpawnMode;

enum { SPAWN_FDS = 4 };

/* Only starts the program argv[0], which is searched in $PATH. fds become its first descriptors; -1 inherits. */
int subprocess_spawn(const char *const argv[], char *const environment[], const int fds[static SPAWN_FDS],
        SpawnMode mode, pid_t *ret);
