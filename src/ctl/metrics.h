/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The health model as metrics; see fence-virt-metrics(8). */

#include "health.h"
#include "history.h"

#include <stdio.h>

/* Writes text that is valid both as OpenMetrics and in Prometheus' text format. history: one entry for each member. */
void metrics_write(FILE *f, const Health *h, const MemberHistory *history, uint64_t now_usec);
