/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Puts jobs and their results into words, for the trace. */

#include "audit/trace.h"
#include "ipc/worker-protocol.h"

/* Logs "Asking kvm2 to look up web2." backend: NULL in the worker, which begins the job. target: may be NULL. request: of
 * WORKER_JOB_ACT. */
void trace_job(Trace trace, const char *backend, WorkerJobKind kind, const char *target,
        const FenceRequest *request);

/* Logs "WHO: found web2, running." */
void trace_result(Trace trace, const char *who, const WorkerEvent *result);

/* Completes "The domain ...". Static storage. */
const char *restart_describe(Restart restart);
