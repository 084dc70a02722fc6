/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Prints the result of an import. */

#include "import/plan.h"

#include <stdio.h>

/* Prints the new files as a diff, then the notes on the legacy file, whose name is `file`. */
void report_plan(FILE *f, const char *file, const Plan *p);

/* Prints the next commands. Starting the new socket stops fence_virtd; on failure they start it again. */
void report_next(FILE *f, const Plan *p, bool applied);
