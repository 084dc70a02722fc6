/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Writes the reply to GetHealth from a finished survey; see org.fencevirt1(5). */

#include "identity/keyring.h"
#include "management/survey.h"
#include "peers/hosts.h"

#include <systemd/sd-bus.h>

/* Borrowed parts of the Executor. A reload replaces what the double pointers refer to. */
typedef struct ExecutorView {
        Dispatcher *dispatcher;
        Hosts *const *hosts;
        Keyring *const *keyring;
        const char *status, *rejected;
} ExecutorView;

typedef struct HealthReply HealthReply;

/* Borrows the view and the survey. */
int health_reply_new(
        sd_bus_message *call, const ExecutorView *executor, const Survey *survey, HealthReply **ret);
HealthReply *health_reply_free(HealthReply *h);
DEFINE_CLEANUP(HealthReply *, health_reply_free)

/* Adds one member and returns 1, or completes and sends the reply and returns 0. */
int health_reply_step(HealthReply *h);
