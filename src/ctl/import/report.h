/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "import/plan.h"

#include <stdio.h>

/* Shows the new files as a diff, and what became of the old lines. `file`: their name. */
void report_plan(FILE *f, const char *file, const Plan *p);

/* What to type next. Starting the new socket stops fence_virtd. If anything fails, fence_virtd goes on. */
void report_next(FILE *f, const Plan *p, bool applied);
