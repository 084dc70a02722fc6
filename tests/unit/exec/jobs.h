/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Submits jobs to a worker-based backend and collects their results. */

#include <stdio.h>

#include "backends/backend.h"
#include "loop.h"

typedef struct Outcome {
        unsigned n, unresponsive;
        WorkerEvent event;
        WorkerRecord last;
        Task *job;
} Outcome;

static inline void on_done(Task *j, const WorkerEvent *result, const WorkerRecord *records, void *userdata) {
        Outcome *o = userdata;

        o->n++;
        o->event = *result;
        if (result->n_records > 0)
                o->last = records[result->n_records - 1];
        o->job = NULL;
}

static inline void on_unresponsive(Task *j, void *userdata) {
        Outcome *o = userdata;

        o->unresponsive++;
}

static inline void on_ready(Task *j, void *userdata) {
        task_grant(j);
}

static const TaskHandler handler = { .done = on_done, .unresponsive = on_unresponsive, .ready = on_ready };

/* target: for ACT a UUID, else a name */
static inline void ask(Backend *h, WorkerJobKind kind, const char *target, uint64_t usec, Outcome *o) {
        FenceRequest request = { .action = ACTION_OFF };
        bool acts = kind == WORKER_JOB_ACT;
        TaskRequest r = { .kind = kind,
                .target = acts ? NULL : target,
                .request = acts ? &request : NULL,
                .deadline_usec = now_monotonic() + usec };

        *o = (Outcome){};
        if (acts)
                (void) snprintf(request.uuid, sizeof(request.uuid), "%s", target);
        cr_assert_eq(task_new(h, &r, &handler, o, &o->job), 0);
}
