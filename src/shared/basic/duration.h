/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "basic/base.h"

/* Reads a duration from the start of a text: a number that may have a fraction, and a unit, as in "500ms", "1.5h" or "3 days". Without a
 * unit, the number counts default_usec; if that is 0, the unit is required. A duration beyond 64 bits becomes UINT64_MAX.
 * Returns the rest of the text, or NULL. */
const char *duration_take(const char *text, uint64_t default_usec, uint64_t *ret_usec);
