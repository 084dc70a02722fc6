/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A queue of jobs as a backend, and the workers that carry them out. Workers are got on demand and end after a while
 * without jobs.
 *
 * When a worker dies, another worker gets its job: once if the job was not granted, several times
 * if it was. That worker knows how far the job had got.
 *
 * The backend is silent when it has jobs and sent nothing for the connect time-out, not even the
 * answer to a ping on a connection of its own. */

#include "backends/backend.h"
#include "policy/settings.h"

enum { QUEUE_MAX = 4096 }; /* jobs, with those that workers have */

#define WORKER_IDLE_USEC (60 * USEC_PER_SEC)

/* What differs between the backends that have workers. */
typedef struct QueueKind {
        const char *name; /* see BackendType */
        uint32_t can;
        const char *absent, *silence; /* for the record: there is no worker; the backend is silent */
        /* Gets a new worker: its socket, and its pid if the process is a child of ours. Negative errno */
        int (*spawn)(const char *path, const char *address, int *ret_fd, pid_t *ret_pid);
        /* Workers may wait in vain for a connection of their own. Calls queue_on_activity() when there is room. *ret is
         * unreferenced when no worker waits any more. May be NULL */
        void (*make_room)(Backend *b, sd_event_source **ret);
} QueueKind;

/* Borrows the kind and the path. Call queue_configure() before the first job. */
int queue_new(sd_event *event, const QueueKind *kind, const char *path, const char *address, Backend **ret);

/* Running workers stay. */
void queue_configure(Backend *b, const Settings *s);

/* There is a sign of life. */
void queue_on_activity(Backend *b);
