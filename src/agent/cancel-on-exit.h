/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Sends a last message to the host, even if this process is killed while it waits for an answer. A
 * child process stands by and sends the message then. Pacemaker sends SIGKILL to the process group
 * of an agent that takes too long, so the child has its own group. */

#include "base.h"

#include <sys/types.h>

typedef struct LastWord {
        void (*say)(void *userdata);
        void *userdata;
        pid_t child; /* negative: there is no child, so this process has to send the message */
        int fd; /* a pipe to the child; when this process ends, it is closed */
} LastWord;

/* say() is called at most once, in this process or the child. It must return soon, and may use no
 * descriptor except `fd`. */
void last_word_prepare(LastWord *w, int fd, void (*say)(void *userdata), void *userdata);

/* If the message is needed, returns after say() has returned. Otherwise returns at once. */
void last_word_end(LastWord *w, bool needed);
