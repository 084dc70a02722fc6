/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "base.h"

#include <sys/types.h>

/* Makes a new file, whole or not at all. Never replaces one: -EEXIST. The file belongs to the owner of
 * its directory, which is made if it is missing. */
int install_file(const char *path, const void *bytes, size_t size, mode_t mode);
