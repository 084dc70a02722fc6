/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "worker/serve.h"

#include "basic/log.h"
#include "worker/describe.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>

static void mask_sigterm(const WorkerBackend *backend, int how) {
        sigset_t stop;

        if (!backend->defers_sigterm)
                return;
        (void) sigemptyset(&stop);
        (void) sigaddset(&stop, SIGTERM);
        (void) sigprocmask(how, &stop, NULL);
}

int serve(const WorkerBackend *backend, void *state, Audit *audit) {
        for (;;) {
                Job job = {};
                int r = job_read(WORKER_FD, &job);

                if (r < 0)
                        return log_error_errno(r, "Cannot read a job: %m");
                if (r == 0)
                        return 0;
                job.audit = audit;
                const Trace trace = fence_request_trace(&job.input.request);
                if (job_check(&job)) {
                        trace_job(trace, NULL, (WorkerJobKind) job.input.kind, job.input.target,
                                &job.input.request);
                        mask_sigterm(backend, SIG_BLOCK);
                        backend->run(state, &job);
                }
                trace_result(trace, "Finished", &job.result);
                r = job_send_result(&job);
                job_done(&job);
                backend->idle(state);
                mask_sigterm(backend, SIG_UNBLOCK);
                if (r == -EPIPE || (r < 0 && job.granted))
                        return 0; /* the executor has exited; granted jobs are finished and recorded */
                if (r < 0)
                        return log_error_errno(r, "Cannot send the result of job %llu: %m",
                                (unsigned long long) job.input.id);
                if (job.granted && backend->rejoin && backend->rejoin() < 0)
                        return 0;
        }
}

int serve_socket(const WorkerBackend *backend, const char *socket_unit) {
        _cleanup_(audit_freep) Audit *audit = NULL;
        const char *credentials = getenv("CREDENTIALS_DIRECTORY");
        void *state = NULL;
        int type, r;

        if (getsockopt(WORKER_FD, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){ sizeof(type) }) < 0) {
                log_error("No socket was passed. This program must be started by %s", socket_unit);
                return EXIT_FAILURE;
        }
        /* Keep the password out of core dumps: libraries do not wipe their copies. */
        if (prctl(PR_SET_DUMPABLE, 0) < 0 || signal(SIGPIPE, SIG_IGN) == SIG_ERR) {
                (void) log_error_errno(errno, "Cannot set up this process: %m");
                return EXIT_FAILURE;
        }
        r = audit_new(NULL, NULL, &audit);
        if (r >= 0)
                r = backend->open(credentials ? credentials : "", &state);
        if (r < 0) {
                (void) log_error_errno(r, "Cannot set up the %s: %m", backend->name);
                return EXIT_FAILURE;
        }
        r = serve(backend, state, audit);
        backend->close(state);
        return r < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
