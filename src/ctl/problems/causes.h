/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Which problem follows from which. No I/O. */

#include "problems/problem.h"

/* Sets Problem.root throughout the list. host: the name of this host. */
void problems_relate(Problems *all, const char *host);
