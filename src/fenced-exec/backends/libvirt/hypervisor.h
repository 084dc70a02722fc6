/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The backend for one libvirt URI. Its workers are fenced-worker processes. */

#include "backends/workers/queue.h"

/* Borrows the path. Call queue_configure() before the first job. */
int hypervisor_new(sd_event *event, const char *worker_path, const char *uri, Backend **ret);

/* Starts a worker process. events: see events.h. */
int hypervisor_spawn(const char *path, const char *uri, bool events, int *ret_fd, pid_t *ret_pid);
