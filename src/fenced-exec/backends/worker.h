/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The connection to one worker (worker-protocol.h). A worker handles one job at a time and exits when it is no longer
 * needed. Everything that it sends is validated. */

#include "basic/base.h"
#include "ipc/worker-protocol.h"

#include <systemd/sd-event.h>

typedef struct Worker Worker;

/* These callbacks may abandon any worker. */
typedef struct WorkerOwner {
        /* Records accompany the result of a LIST, and are valid until this returns. */
        void (*event)(const WorkerEvent *event, const WorkerRecord *records, void *userdata);
        /* The worker exited, was stopped, or broke the protocol. The owner must abandon it. */
        void (*lost)(const char *why, void *userdata);
} WorkerOwner;

/* Takes over the socket and the process, even on failure. pid: 0 if the process is not our child. */
int worker_new(sd_event *event, int fd, pid_t pid, const WorkerOwner *owner, void *userdata, Worker **ret);

/* Sends a WorkerJob, or a WorkerGrant that the worker asked for. On -EIO, the `lost` callback follows. */
int worker_send(Worker *w, IpcType type, const void *message, size_t size);

/* Shuts down our sending side, which tells the worker that no requester waits for its job. It still sends the result, and then exits. */
void worker_hang_up(Worker *w);

/* Closes the socket and kills the process if it is our child. *w is then freed when the process has been reaped, or
 * with the event loop. */
void worker_abandon(Worker *w);
