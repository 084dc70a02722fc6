/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Small files whose existence or time says something about what they are named after. Everyone who may enter the directory can read
 * them. Root also uses directories that other users can write, so no link is followed. Failures are a negative errno. */

#include "basic/base.h"

/* Creates the file or renews its time, and keeps its contents. Creates the directory, too. */
int marker_touch(const char *directory, const char *name, bool durable);
/* Replaces it atomically, through NAME~. */
int marker_write(const char *directory, const char *name, const char *text, bool durable);
/* Writes nothing, and succeeds, if there is no such file. */
int marker_remove(const char *directory, const char *name, bool durable);

bool marker_exists(const char *directory, const char *name);
/* The caller frees the result. NULL if it cannot be read. */
char *marker_read(const char *directory, const char *name);
/* When it was written (CLOCK_REALTIME). 0 if there is no such file, UINT64_MAX if that cannot be told. */
uint64_t marker_time(const char *directory, const char *name);
/* Creates it with this time, unless it has a later one. */
int marker_advance(const char *directory, const char *name, uint64_t usec, bool durable);
