/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Drives the real program as the executor does: as a child whose descriptor WORKER_FD is a
 * socket. */

#include "ipc/worker-protocol.h"

#include <sys/types.h>

typedef struct Drive {
        pid_t pid;
        int fd;
} Drive;

/* Starts a worker on a URI. */
Drive drive_start(const char *uri);

/* Starts one on libvirt's test driver. Changed domains last as long as the connection. */
Drive drive_test_domains(void);

/* A job with a new id, a minute of time, and ONLY_HOST. */
WorkerJob drive_job(WorkerJobKind kind, Action action, const char *target);

/* Sends a job, grants what the worker requests, and reads the reply. Asserts that the ID matches and all strings are
 * printable. ret_started: whether it requested a grant. ret_records: owned by the caller; NULL if none are expected. */
WorkerEvent drive_send(Drive *d, const WorkerJob *j, bool *ret_started, WorkerRecord **ret_records);

/* Closes our end and waits. Returns the wait status. */
int drive_stop(Drive *d);
