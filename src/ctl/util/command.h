/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Runs other programs, without a shell. */

#include "basic/base.h"

#include <sys/types.h>

#define COMMAND(...) ((const char *const[]){ __VA_ARGS__, NULL })

/* Waits for the program, which is looked up in $PATH. True if it succeeds. *ret_output is what it wrote to
 * stdout and stderr, without the last newline, or why it could not be run. The caller frees it. */
bool command_run(const char *const argv[], char **ret_output);

/* The same, but returns the wait status, or a negative errno if the program could not be run. */
int command_capture(const char *const argv[], char **ret_output);

/* Text or bytes that may contain a key. A NUL follows them. */
typedef struct Bytes {
        char *data;
        size_t size;
} Bytes;

/* Wipes and frees them. */
void bytes_done(Bytes *b);

/* A program that has been started, unless error is negative. */
typedef struct CommandRun {
        int error, output, errors;
        pid_t pid;
} CommandRun;

/* Together like command_capture(), but they feed the program this input, and keep its stdout and stderr apart. Each start needs its finish. */
CommandRun command_start(const char *const argv[], Bytes input);
int command_finish(CommandRun run, Bytes *ret_output, Bytes *ret_errors);
