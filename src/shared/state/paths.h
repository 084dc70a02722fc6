/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* For the readers of configuration files and keys, which take a path. It may lead through a directory that a service can write: KEYS_DIR, or
 * STATE_DIR with the last valid configuration. Links are in use in both. A link is followed only if the service cannot have made it, or if it names
 * another entry of the same directory. Otherwise the result is -ELOOP. */

#include "basic/base.h"

#include <sys/types.h>

/* open_readonly() with that rule. flags: 0, O_DIRECTORY or O_PATH. */
int state_open_path(const char *path, int flags);

/* read_file_alloc() with that rule. */
ssize_t state_read_path(const char *path, size_t max, char **ret);
