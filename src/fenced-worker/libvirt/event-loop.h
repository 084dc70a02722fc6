/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* libvirt's event loop, which delivers domain events and answers keepalive messages. Runs whenever a worker waits. */

#include "basic/base.h"

/* Call this before the first connection. */
int loop_init(void);

/* Waits until fd is readable (1), *stop is true (0) or the deadline has passed (0); negative errno on failure. fd may
 * be -1 and stop NULL. deadline_usec is CLOCK_MONOTONIC, or UINT64_MAX for none. */
int loop_wait(int fd, const bool *stop, uint64_t deadline_usec);

/* sleep_usec() and wait_interval() of basic/wait.h, with the event loop running. */
void loop_sleep(uint64_t usec);
bool loop_wait_interval(uint64_t interval_usec, uint64_t deadline_usec);

/* Waits briefly before a retry, as a restarting libvirtd drops new connections. False once the retry period is over. */
bool loop_wait_for_restart(uint64_t first_try_usec);
