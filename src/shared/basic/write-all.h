/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "base.h"

/* Goes on after a signal and after a part. For files: a socket that is full is an error. */
int write_all(int fd, const void *buffer, size_t size);
