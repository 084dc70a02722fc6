/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Sends a last message to the host, even if this process is killed while it waits for an answer. A
 * child process stands by and sends the message then. Pacemaker sends SIGKILL to the process group
 * of an agent that takes too long, so the child has its own group. */

#include "base.h"

#include <sys/types.h>

typedef struct CancelOnExit {
        void (*cancel)(void *userdata);
        void *userdata;
        pid_t child; /* negative: there is no child, so this process has to send the message */
        int fd; /* a pipe to the child; when this process ends, it is closed */
} CancelOnExit;

/* say() is called at most once, in this process or the child. It must return soon, and may use no
 * descriptor except `fd`. */
void cancel_on_exit_setup(CancelOnExit *w, int fd, void (*cancel)(void *userdata), void *userdata);

/* If the message is needed, returns after say() has returned. Otherwise returns at once. */
void cancel_on_exit_finish(CancelOnExit *w, bool needed);
