/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Limits how long the worker waits for the local libvirt, whose calls have no timeout. When the limit is exceeded, a signal handler shuts
 * down the sockets to the daemon, so that the call fails as if the daemon had exited. The time in loop_wait() does not count. */

#include "basic/base.h"

/* Each wait may take `usec`, and none may last beyond `end_usec` (CLOCK_MONOTONIC). */
void call_limit_begin(uint64_t usec, uint64_t end_usec);
void call_limit_end(void);

/* Begins the next wait, because libvirt has answered or the worker has waited for something else. */
void call_limit_renew(void);
void call_limit_pause(void);

/* For a wait in loop_wait() that does count: when it must end, or UINT64_MAX. Call call_limit_exceed() then. */
uint64_t call_limit_deadline(void);
void call_limit_exceed(void);

/* True from then on, until call_limit_forget(). The connection is unusable. */
bool call_limit_is_exceeded(void);
void call_limit_forget(void);
