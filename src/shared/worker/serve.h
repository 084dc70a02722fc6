/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The main loop of a worker. Calls of its backend may block: each worker is a process of its own
 * with one connection, and the executor kills it or hangs up at the deadline. So backends need no
 * event loop and no thread. */

#include "base.h"
#include "job.h"

typedef struct Backend {
        const char *name;

        /* Makes *ret, without connecting. `uri` stays valid until close(). 0 or negative errno. */
        int (*open)(const char *uri, void **ret);

        /* Does a job that job_check() accepted, and sets its result. Success needs proof. Connects
         * when necessary, again if the connection breaks. Never starts anything twice. */
        void (*run)(void *state, Job *job);

        /* Called when the answer is out, for work that nobody should wait for. */
        void (*rest)(void *state);

        void (*close)(void *state);
        /* Reports lifecycle events instead of serving jobs. May be NULL. */
        int (*report_events)(void *state);
} Backend;

/* Does jobs from WORKER_FD until the executor hangs up. After a job that was granted, `rejoin` binds
 * the process to the executor again, or says with a negative errno that the executor is gone. NULL:
 * there is nothing to bind. 0 or negative errno, which is logged. */
int serve(const Backend *b, void *state, Audit *audit, int (*rejoin)(void));
