/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The main loop of a worker. Backend calls may block, and need no event loop or thread: each worker is a separate
 * process with one connection, and the executor kills or disconnects it at the deadline. */

#include "worker/job.h"

typedef struct WorkerBackend {
        const char *name;

        /* For serve_socket(), like close(). Allocates *ret, without connecting. Returns 0 or a negative errno. */
        int (*open)(const char *credentials_directory, void **ret);

        /* Runs a job that job_check() accepted, and sets its result. Success requires proof. Connects and reconnects as
         * needed, but never starts an operation twice. */
        void (*run)(void *state, Job *job);

        /* Called after the result is sent, for work that must not delay it. */
        void (*idle)(void *state);

        void (*close)(void *state);
        /* Optional. After a granted job, ties the process to the executor's lifetime again, or fails if that has exited. */
        int (*rejoin)(void);
        bool defers_sigterm; /* from run() until idle() has returned */
} WorkerBackend;

/* Runs jobs from WORKER_FD until the executor disconnects. Returns 0, or logs and returns a negative errno. */
int serve(const WorkerBackend *backend, void *state, Audit *audit);

/* Runs a socket-activated worker, one process per executor connection (Accept=yes). These hold secrets, so core dumps
 * are disabled. This is the whole of main(), and returns the exit status. */
int serve_socket(const WorkerBackend *backend, const char *socket_unit);
