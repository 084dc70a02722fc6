/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Blocking waits. A deadline is a time of CLOCK_MONOTONIC, or UINT64_MAX for none. A signal does not end a wait. */

#include "basic/base.h"

#include <poll.h>

/* 0 if the deadline has passed. */
uint64_t usec_until(uint64_t deadline_usec);

/* The same as a timeout for poll(2). Rounds up, so that only a deadline that has passed gives 0. */
int msec_until(uint64_t deadline_usec);

void sleep_usec(uint64_t usec);

/* The pause between two tests of a condition that has no event:
 *
 *         while (!is_ready())
 *                 if (!wait_interval(POLL_USEC, deadline_usec))
 *                         return -ETIMEDOUT;
 *
 * Returns false at once if the deadline has passed. Otherwise sleeps for the interval, or until the deadline if
 * that is sooner, and returns true. The condition is thus tested once more at the deadline. */
bool wait_interval(uint64_t interval_usec, uint64_t deadline_usec);

/* poll(2) with a deadline. Returns the number of ready descriptors, 0 at the deadline, or a negative errno.
 * After the deadline it still reports what is ready. */
int poll_until(struct pollfd *fds, nfds_t n, uint64_t deadline_usec);
