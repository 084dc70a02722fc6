/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Says on standard error what a verb waits for, once that has taken two seconds, and again from time to time. On a terminal, that
 * is one line, which is erased afterwards. */

#include "basic/base.h"

#include <sys/types.h>

/* A child process prints the notices, because most waits are calls that block. */
typedef struct Waiting {
        pid_t pid;
} Waiting;

/* The text follows "Waiting for". limit_usec: 0 if there is none. A program that logs to the journal says nothing. */
Waiting waiting_begin(uint64_t limit_usec, const char *format, ...) _printf_(2, 3);
void waiting_done(Waiting *w);

/* Until the end of the block. */
#define WAITING_FOR(...) \
        [[maybe_unused]] _cleanup_(waiting_done) Waiting waiting = waiting_begin(__VA_ARGS__)
