/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What a worker's result means for the guest, and for the audit. Pure. */

#include "action.h"
#include "audit.h"
#include "base.h"
#include "wire.h"
#include "worker-protocol.h"

typedef struct Outcome {
        Reply reply;
        AuditKind kind;
        const char *result; /* FENCE_RESULT; static storage */
} Outcome;

/* Off and reboot succeed only if the domain was off already, or its death was proven. A result that
 * does not fit the action is a failure. */
Outcome outcome_of_operation(Action action, WorkerResult result);

/* An unknown power state is a failure, neither on nor off. */
Outcome outcome_of_status(PowerState power);

/* Writes the record of an order that was allowed. */
void outcome_record(Audit *a, const FenceRequest *request, const WorkerEvent *result);
