/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/rules/model.h"
#include "journal/history.h"

#include <stdio.h>

/* What the metrics take from the journal. */
typedef struct MetricHistory {
        MemberHistory *members; /* one for each member */
        uint64_t *
                sources_asked_usec; /* likewise, but set only for the first member of a group. May be NULL */
        FenceAttempt *attempts;
        size_t n_attempts;
} MetricHistory;

/* Writes text that is valid both as OpenMetrics and in Prometheus' text format; see fence-virt-metrics(8). */
void metrics_write(FILE *f, const Health *h, const MetricHistory *history, uint64_t now_usec);
