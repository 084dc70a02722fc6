/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Judges the facts. Nothing in this folder does I/O, which tools/check.d/structure enforces. */

#include "health/rules/model.h"

/* Borrows the facts. */
Health health_judge(const HostFacts *f);
/* Frees all but Health.gathering. */
void health_clear(Health *h);
