/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Implements GetHealth on the system bus: authorizes the caller, runs a survey, and writes the reply in short steps
 * between which fence requests are served. Nothing is cached or audited. GetVerdicts asks the peers instead. */

#include "identity/keyring.h"
#include "management/survey.h"
#include "peers/hosts.h"

#include <sys/queue.h>
#include <systemd/sd-bus.h>

/* Any local user can send messages on the system bus, so fencing has priority. */
enum { MANAGEMENT_PRIORITY = SD_EVENT_PRIORITY_NORMAL + 10 };

/* Concurrent calls, and the surveys among them. Surveys also use at most a quarter of WorkersMax=. */
enum { HEALTH_CALLS_MAX = 16, SURVEYS_MAX = 4 };

/* Borrowed parts of the Executor. A reload replaces what the double pointers refer to. */
typedef struct ExecutorView {
        Dispatcher *dispatcher;
        Hosts *const *hosts;
        Keyring *const *keyring;
        const char *status, *rejected;
} ExecutorView;

/* The pending calls. */
typedef struct HealthCalls {
        const ExecutorView *executor; /* set by the owner; zero-initialize the rest */
        LIST_HEAD(, HealthCall) list;
        size_t n, n_waiting, n_surveys; /* n_waiting: for polkit */
} HealthCalls;

/* Drops all calls without replying. */
void health_calls_clear(HealthCalls *all);

typedef enum HealthMethod { GET_HEALTH, GET_VERDICTS } HealthMethod;

/* The method handler. */
int health_call(sd_bus_message *call, HealthMethod method, HealthCalls *all, sd_bus_error *error);

/* Writes the reply from a finished survey; see org.fencevirt1(5). */
typedef struct HealthReply HealthReply;

/* Borrows the view and the survey. */
int health_reply_new(
        sd_bus_message *call, const ExecutorView *executor, const Survey *survey, HealthReply **ret);
HealthReply *health_reply_free(HealthReply *reply);
DEFINE_CLEANUP(HealthReply *, health_reply_free)

/* Adds one member and returns 1, or completes and sends the reply and returns 0. */
int health_reply_step(HealthReply *reply);
