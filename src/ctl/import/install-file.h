/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "base.h"

#include <sys/types.h>

/* Creates a file atomically, or fails with -EEXIST. Creates missing directories. The file gets its directory's
 * owner. */
int install_file(const char *path, const void *bytes, size_t size, mode_t mode);
