/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* libvirt's event loop. It receives events about domains, and answers libvirtd's keepalive
 * messages. It runs whenever a worker waits. */

#include "base.h"

/* Call this before the first connection. */
int loop_init(void);

/* Waits until fd is readable (1), *stop is true (0), or the deadline has passed (0). fd may be -1,
 * and stop NULL. deadline_usec: CLOCK_MONOTONIC; UINT64_MAX for none. Negative errno: it broke. */
int loop_wait(int fd, const bool *stop, uint64_t deadline_usec);

/* A libvirtd that is being restarted drops new connections. Waits a moment for another try. False
 * when the first try was too long ago. */
bool loop_wait_for_restart(uint64_t first_try_usec);
