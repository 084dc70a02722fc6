/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* fence-virtctl import --verify: decides whether the running executor can take over from fence_virtd. */

#include "problems/problem.h"

/* True if the problem is a reason to keep fence_virtd. */
bool import_is_prevented_by(const Problem *p);

/* Prints the problems and the verdict. Returns the exit status. */
int import_verify(void);
