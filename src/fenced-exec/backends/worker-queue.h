/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A backend that queues jobs for a pool of workers. Workers are spawned on demand and stopped when idle, except for the last one of
 * qemu:///system.
 *
 * If a worker dies, its job is retried on another: once if it was not granted, several times if it was. The new worker
 * knows how far the job had progressed.
 *
 * The backend is unresponsive if it has jobs and has sent nothing for the connect timeout, not even the reply to a ping
 * on a separate connection. While it has an error, it is pinged until it has recovered; see QueueKind.may_recheck. */

#include "backends/backend.h"
#include "policy/policy.h"
#include "policy/settings.h"

enum { QUEUE_MAX = 4096 }; /* jobs, including active ones */

#define WORKER_IDLE_USEC (60 * USEC_PER_SEC)

/* The parts that differ between worker-based backends. */
typedef struct QueueKind {
        const char *name; /* see BackendType */
        uint32_t supported_jobs;
        const char *spawn_error, *unresponsive_error; /* for the audit record */
        /* Returns a new worker's socket, or a negative errno. Sets *ret_pid if it is our child */
        int (*spawn)(const char *path, const char *address, pid_t *ret_pid);
        /* Optional. Frees a connection slot for workers that cannot connect, and calls queue_on_activity() on success.
         * *ret is unreferenced once no worker is waiting */
        void (*free_slot)(Backend *b, sd_event_source **ret);
        /* It may be pinged without a request. Not so where a ping logs in, since repeated failures can lock the account */
        bool may_recheck;
        bool is_platform; /* see BackendType */
} QueueKind;

/* Hosts that delegate to fence agents often lack libvirt, so its errors do not count there. */
static inline bool backend_kind_needs_libvirt(BackendKind kind) {
        return kind != BACKEND_DELEGATE;
}

/* Borrows the kind and the path. Call queue_configure() before the first job. */
int queue_new(sd_event *event, const QueueKind *kind, const char *path, const char *address, Backend **ret);

/* Running workers are kept. */
void queue_configure(Backend *b, const Settings *settings);

/* For a host on its own, where AllowAbsent= shows that there is another one. NULL otherwise. */
void queue_set_policy(Backend *b, Policy *policy);

/* Records that the backend has responded. */
void queue_on_activity(Backend *b);
