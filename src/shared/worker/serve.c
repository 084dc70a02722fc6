/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "serve.h"
#include "log.h"

int serve(const Backend *b, void *state, Audit *audit, int (*rejoin)(void)) {
        for (;;) {
                Job j = {};
                int r = job_read(WORKER_FD, &j);

                if (r < 0)
                        return log_error_errno(r, "Cannot read a job: %m");
                if (r == 0)
                        return 0;
                j.audit = audit;
                if (job_check(&j))
                        b->run(state, &j);
                r = job_send_result(&j);
                job_done(&j);
                b->idle(state);
                if (r == -EPIPE || (r < 0 && j.granted))
                        return 0; /* the executor has exited; granted jobs are finished and recorded */
                if (r < 0)
                        return log_error_errno(r, "Cannot send the result of job %llu: %m",
                                (unsigned long long) j.request.id);
                if (j.granted && rejoin && rejoin() < 0)
                        return 0;
        }
}
