/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Implements GetHealth on the system bus: authorizes the caller, runs a survey, and writes the reply in short steps
 * between which fence requests are served. Nothing is cached or audited. */

#include "management/health-reply.h"

#include <sys/queue.h>

/* Any local user can send messages on the system bus, so fencing has priority. */
enum { MANAGEMENT_PRIORITY = SD_EVENT_PRIORITY_NORMAL + 10 };

/* Concurrent calls, and the surveys among them. Surveys also use at most a quarter of WorkersMax=. */
enum { HEALTH_CALLS_MAX = 16, SURVEYS_MAX = 4 };

/* The pending calls. */
typedef struct HealthCalls {
        const ExecutorView *executor; /* set by the owner; zero-initialize the rest */
        LIST_HEAD(, HealthCall) list;
        size_t n, n_waiting, n_surveys; /* n_waiting: for polkit */
} HealthCalls;

/* Drops all calls without replying. */
void health_calls_clear(HealthCalls *all);

/* The method handler. */
int health_call(sd_bus_message *call, HealthCalls *all, sd_bus_error *error);
