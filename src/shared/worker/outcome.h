/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Maps a worker's result to the guest's reply and the audit record. */

#include "audit/audit.h"
#include "ipc/worker-protocol.h"
#include "protocol/action.h"
#include "protocol/wire.h"

typedef struct Outcome {
        Reply reply;
        AuditKind kind;
        const char *result; /* FENCE_RESULT; static storage */
} Outcome;

/* Off and reboot succeed only if the domain was already off, or its termination was verified. A result that does not
 * match the action is a failure. */
Outcome outcome_of_operation(Action action, WorkerResult result);

/* True if the operation itself has terminated an instance. */
bool outcome_is_termination(WorkerResult result);

/* An unknown power state is a failure, neither on nor off. */
Outcome outcome_of_status(PowerState power);

/* Writes the audit record of an allowed request. WORKER_OFF_PROVEN with POWER_ON is the reply to a reboot before its start, also on
 * the peers' wire. */
void outcome_record(Audit *a, const FenceRequest *request, const WorkerEvent *result);
