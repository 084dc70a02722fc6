/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Defers SIGHUP, SIGINT, SIGPIPE and SIGTERM to the points at which a command can stop. */

#include "basic/base.h"

#include <signal.h>

/* Returns whether it has worked, and then the former mask. */
bool interrupts_block(sigset_t *ret_before);
bool interrupt_is_pending(void);
