/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Texts that are read and replaced as a whole. For our state files, see state/files.h. */

#include "basic/base.h"

#include <stdio.h>
#include <sys/types.h>

DEFINE_CLEANUP(FILE *, fclose)

/* The caller frees *ret. -EBADMSG: not a regular file, larger than `max`, or contains a NUL. */
int text_read(int fd, size_t max, char **ret);
/* The same for up to 256 MiB. Does not follow a link. */
int text_file_read(const char *path, char **ret);

/* Replaces the file atomically, with mode 0600. durable: it is on disk when this returns. */
int text_file_write(const char *path, const char *text, bool durable);

/* Closes a stream of open_memstream(). -ENOMEM if it lost any output. */
int text_stream_close(FILE *f);

/* True if a line consists of exactly the prefix and the value. */
bool text_has_line(const char *text, const char *prefix, const char *value);

/* Parses a decimal number and the space after it, and advances *p. */
bool text_take_number(char **p, uint64_t max, uint64_t *ret);
/* The same for n numbers, each with its limit. *text may be NULL. */
bool text_take_numbers(char **text, const uint64_t *limits, size_t n, uint64_t *ret);
