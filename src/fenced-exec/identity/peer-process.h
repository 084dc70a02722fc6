/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Identifies the process at the other end of a Unix socket. SO_PEERCRED is not enough: it still reports the PID after
 * the process has exited and the PID was reused. A pidfd always refers to the same process. */

#include "base.h"

#include <sys/types.h>
#include <sys/un.h>

enum { PEER_PATH_SIZE = sizeof(((struct sockaddr_un *) NULL)->sun_path) + 1 };

typedef struct PeerProcess {
        int pidfd; /* owned; close with safe_close() */
        pid_t pid; /* in our PID namespace */
        char path[PEER_PATH_SIZE]; /* of the listening end */
} PeerProcess;

/* -ESRCH: the process is dead or in another PID namespace. -ENOENT: the listening end is ambiguous, because both ends
 * have a path or neither has. -EAFNOSUPPORT: fd is not a Unix stream socket. */
int peer_process_from_socket(int fd, PeerProcess *ret);

/* 1 if it is alive, 0 if it is dead, negative errno if that is unknown. */
int peer_process_is_alive(int pidfd);
