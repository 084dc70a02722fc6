/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* One worker, at the other end of a socket (worker-protocol.h). It gets one job at a time, and ends when it is not
 * needed any more. Everything that it sends is checked. */

#include "base.h"
#include "worker-protocol.h"

#include <systemd/sd-event.h>

typedef struct Worker Worker;

/* What a worker tells its owner. These functions may abandon any worker. */
typedef struct WorkerOwner {
        /* An event has arrived. Records follow the result of a LIST, and live until this
         * returns. */
        void (*event)(Worker *w, const WorkerEvent *event, const WorkerRecord *records, void *userdata);
        /* The worker exited, was stopped, or broke the protocol. The owner must abandon it. */
        void (*lost)(Worker *w, const char *why, void *userdata);
} WorkerOwner;

/* Takes over the socket and the process, also when it fails. pid: 0 if the process is not a child of ours. */
int worker_new(sd_event *event, int fd, pid_t pid, const WorkerOwner *owner, void *userdata, Worker **ret);

/* Sends a WorkerJob, or a WorkerGrant when the worker asked for one. -EIO when the worker does not
 * take the message; then the owner will hear `lost`, too. */
int worker_send(Worker *w, IpcType type, const void *message, size_t size);

/* Closes the socket, and kills the process if it is ours. Then *w is freed when the process has been reaped, or with
 * the event loop. */
void worker_abandon(Worker *w);
