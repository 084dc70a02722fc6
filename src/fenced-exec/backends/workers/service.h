/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Workers outside of the executor's sandbox: systemd starts one for each connection to a socket. They may have a
 * network, and a password. */

#include "worker-protocol.h"

/* See BackendType */
enum {
        SERVICE_CAN = 1U << WORKER_JOB_PING | 1U << WORKER_JOB_RESOLVE | 1U << WORKER_JOB_LIST |
                      1U << WORKER_JOB_ACT,
};

/* For QueueKind. Does not wait: when systemd does not accept, the backend is silent. */
int service_spawn(const char *path, const char *address, int *ret_fd, pid_t *ret_pid);
