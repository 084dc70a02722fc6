/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "cancel-on-exit.h"
#include "log.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>

/* Also closes stdout and stderr: their reader must not have to wait for the child. */
static void close_all_but(int a, int b) {
        unsigned low = (unsigned) (a < b ? a : b), high = (unsigned) (a < b ? b : a);

        if (low > 0)
                (void) close_range(0, low - 1, 0);
        if (high - low > 1)
                (void) close_range(low + 1, high - 1, 0);
        (void) close_range(high + 1, ~0U, 0);
}

static _Noreturn void wait_for_parent(const CancelOnExit *w, int parent, int fd) {
        static const int signals[] = { SIGHUP, SIGINT, SIGTERM };
        char unneeded;

        for (size_t i = 0; i < ELEMENTSOF(signals); i++)
                (void) signal(signals[i], SIG_IGN);
        close_all_but(parent, fd);
        if (read(parent, &unneeded, 1) != 1)
                w->cancel(w->userdata);
        _exit(0);
}

void cancel_on_exit_setup(CancelOnExit *w, int fd, void (*cancel)(void *userdata), void *userdata) {
        int pipes[2];

        *w = (CancelOnExit){ .cancel = cancel, .userdata = userdata, .child = -1, .fd = -1 };
        if (pipe2(pipes, O_CLOEXEC) < 0) {
                log_full_errno(
                        LOG_DEBUG, errno, "Failed to create a pipe for the cancel-on-exit helper: %m");
                return;
        }
        w->child = fork();
        if (w->child == 0) {
                (void) setpgid(0, 0);
                wait_for_parent(w, pipes[0], fd);
        }
        if (w->child < 0)
                log_full_errno(LOG_DEBUG, errno, "Failed to fork the cancel-on-exit helper: %m");
        else
                (void) setpgid(w->child, 0); /* the child does the same: either may be first */
        (void) close(pipes[0]);
        w->fd = pipes[1];
}

void cancel_on_exit_finish(CancelOnExit *w, bool needed) {
        if (w->child < 0 && needed)
                w->cancel(w->userdata);
        if (w->child >= 0 && !needed)
                (void) !write(w->fd, "", 1);
        w->fd = safe_close(w->fd);
        if (w->child >= 0)
                (void) waitpid(w->child, NULL, 0);
}
