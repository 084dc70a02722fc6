/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Writes the files of the configuration atomically and durably. The executor never sees half of one. */

#include "basic/base.h"

#include <sys/types.h>

/* A name in the same directory, which the executor ignores because it begins with a dot. The caller frees it. */
char *hidden_path(const char *path, const char *suffix);

/* The file gets its directory's owner. -EEXIST if it exists. */
int install_new_file(const char *path, const void *bytes, size_t size, mode_t mode);

/* An existing file keeps its owner and mode. A new one is root's, with mode 0644. */
int replace_file(const char *path, const char *text);
