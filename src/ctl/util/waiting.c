/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/waiting.h"
#include "basic/child.h"
#include "basic/log.h"
#include "basic/wait.h"
#include "util/output.h"

#include <inttypes.h>

enum { FIRST_SEC = 2, SHORT_INTERVAL_SEC = 15, LONG_INTERVAL_SEC = 60 };

/* A wait within another one says nothing. */
static bool is_waiting;

_printf_(1, 2) static void say(const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        _cleanup_free_ char *text = text_vformat(format, ap);
        va_end(ap);
        if (output_has_progress_line())
                output_progress(text);
        else
                log_notice("%s", text);
}

[[noreturn]] static void print_notices(uint64_t limit_usec, const char *what) {
        sleep_usec(FIRST_SEC * USEC_PER_SEC);
        if (limit_usec > 0)
                say("Waiting up to %" PRIu64 " s for %s.", (limit_usec + USEC_PER_SEC - 1) / USEC_PER_SEC,
                        what);
        else
                say("Waiting for %s.", what);
        for (int waited = FIRST_SEC;;) {
                int interval = waited < LONG_INTERVAL_SEC ? SHORT_INTERVAL_SEC : LONG_INTERVAL_SEC;

                sleep_usec((uint64_t) (interval - waited % interval) * USEC_PER_SEC);
                waited += interval - waited % interval;
                say("Still waiting for %s, after %d s.", what, waited);
        }
}

Waiting waiting_begin(uint64_t limit_usec, const char *format, ...) {
        va_list ap;

        if (is_waiting || log_get_max_level() < LOG_NOTICE || log_is_to_journal())
                return (Waiting){};
        va_start(ap, format);
        _cleanup_free_ char *what = text_vformat(format, ap);
        va_end(ap);
        uint64_t first_usec = now_monotonic() + FIRST_SEC * USEC_PER_SEC;
        pid_t pid = child_fork(-1);
        if (pid == 0)
                print_notices(limit_usec, what);
        is_waiting = pid > 0;
        if (is_waiting && output_has_progress_line())
                output_expect_progress(first_usec);
        return (Waiting){ pid };
}

void waiting_done(Waiting *w) {
        int error = errno;

        if (w->pid > 0) {
                child_kill(w->pid);
                output_expect_progress(0);
                is_waiting = false;
        }
        w->pid = 0;
        errno = error;
}
