/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/waiting.h"
#include "basic/log.h"
#include "util/output.h"

#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

enum { FIRST_SEC = 2, SHORT_INTERVAL_SEC = 15, LONG_INTERVAL_SEC = 60 };

static _Noreturn void print_notices(pid_t parent, uint64_t limit_usec, const char *what) {
        if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent)
                _exit(EXIT_FAILURE);
        (void) poll(NULL, 0, FIRST_SEC * 1000);
        if (limit_usec > 0)
                log_notice("Waiting up to %" PRIu64 " s for %s.",
                        (limit_usec + USEC_PER_SEC - 1) / USEC_PER_SEC, what);
        else
                log_notice("Waiting for %s.", what);
        for (int waited = FIRST_SEC;;) {
                int interval = waited < LONG_INTERVAL_SEC ? SHORT_INTERVAL_SEC : LONG_INTERVAL_SEC;

                (void) poll(NULL, 0, (interval - waited % interval) * 1000);
                waited += interval - waited % interval;
                log_notice("Still waiting for %s, after %d s.", what, waited);
        }
}

Waiting waiting_begin(uint64_t limit_usec, const char *format, ...) {
        pid_t parent = getpid();
        va_list ap;

        if (log_get_max_level() < LOG_NOTICE || log_is_to_journal())
                return (Waiting){};
        va_start(ap, format);
        _cleanup_free_ char *what = text_vformat(format, ap);
        va_end(ap);
        pid_t pid = fork();
        if (pid == 0)
                print_notices(parent, limit_usec, what);
        return (Waiting){ pid };
}

void waiting_done(Waiting *w) {
        int error = errno;

        if (w->pid > 0 && kill(w->pid, SIGKILL) >= 0)
                (void) waitpid(w->pid, NULL, 0);
        w->pid = 0;
        errno = error;
}
