/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Cancels a pending request from a child process, even if the agent is killed while it waits for the reply. Pacemaker
 * sends SIGKILL to the process group of an agent that times out, so the child has its own group. */

#include "base.h"

#include <sys/types.h>

typedef struct CancelOnExit {
        void (*cancel)(void *userdata);
        void *userdata;
        pid_t child; /* negative: no child, so this process has to call cancel() */
        int fd; /* pipe to the child, which sees EOF when this process exits */
} CancelOnExit;

/* cancel() runs at most once, in this process or the child. It must return soon and use no descriptor but `fd`. */
void cancel_on_exit_setup(CancelOnExit *w, int fd, void (*cancel)(void *userdata), void *userdata);

/* If `needed`, waits until cancel() has run. Otherwise returns at once. */
void cancel_on_exit_finish(CancelOnExit *w, bool needed);
