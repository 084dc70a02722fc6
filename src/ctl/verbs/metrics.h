/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/rules/model.h"
#include "journal/history.h"

#include <stdio.h>

/* Writes text that is valid both as OpenMetrics and in Prometheus' text format; see fence-virt-metrics(8). */
void metrics_write(FILE *f, const Health *h, const MemberHistory *history, uint64_t now_usec);
