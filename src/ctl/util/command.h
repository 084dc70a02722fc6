/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Runs other programs, without a shell. */

#include "basic/base.h"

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

/* Like command_capture(), but feeds the program this input, and keeps its stdout and stderr apart. */
int command_exchange(const char *const argv[], Bytes input, Bytes *ret_output, Bytes *ret_errors);
