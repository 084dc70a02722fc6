/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Builds a shell command that corrects one word of a file. No I/O. */

#include "base.h"

/* The command replaces the bytes from start to end of `text`, the contents of the file, and nothing else. NULL if they
 * span lines, or if they or the replacement are not printable. The caller frees the result. */
char *sed_command(const char *path, const char *text, size_t start, size_t end, const char *replacement);
