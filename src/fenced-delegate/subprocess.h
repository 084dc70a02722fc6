/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Runs one program, to the end of everything that it has started. */

#include "base.h"

enum { RUN_OUTPUT_MAX = 1024 * 1024 }; /* bytes, of each kind; more is a failure */

typedef struct Run {
        const char *path;
        const char *input; /* is secret: the program reads it from stdin */
        uint64_t deadline_usec; /* CLOCK_MONOTONIC */
        int watch; /* the program is killed when this descriptor is readable; -1: none */

        /* what it wrote, with a NUL behind it; empty it with run_done() */
        char *output, *errors;
} Run;

/* Returns the exit status. Negative errno when there is none: -ETIMEDOUT, -ECANCELED (`watch`), -EFBIG (too
 * much output), -EINTR (it was killed by somebody else), or it could not be started.
 *
 * When this returns, no process is left that the program or its children began, wherever they hide from
 * it. -EDEADLK: one does not die. It will do nothing more once this process has ended, too. */
int run(Run *r);

void run_done(Run *r);
