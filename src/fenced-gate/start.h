/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "qemu/timed-call.h"

/* Runs the rule of start-rule.h for the records of one domain, until it has none. Needs a process of its own, since libvirt may block.
 * Returns the call that owns the connection, or NULL. Freeing it may block too, so a process that is about to exit does not. */
TimedCall *start_serve_domain(const char *uuid);
