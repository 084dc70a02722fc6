/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Workers outside the executor's sandbox, which systemd starts for each connection to a socket. They may have network
 * access and credentials. */

#include "worker-protocol.h"

/* See BackendType */
enum {
        SERVICE_CAN = 1U << WORKER_JOB_PING | 1U << WORKER_JOB_RESOLVE | 1U << WORKER_JOB_LIST |
                      1U << WORKER_JOB_ACT,
};

/* QueueKind.spawn. Does not block: if systemd does not accept the connection, the backend becomes unresponsive. */
int service_spawn(const char *path, const char *address, int *ret_fd, pid_t *ret_pid);
