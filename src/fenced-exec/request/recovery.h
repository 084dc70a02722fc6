/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finishes and records what an earlier executor began. Its workers outlive it and do that; where
 * they died, new workers do. */

#include "request/context.h"

typedef struct Recovery Recovery;

/* Does nothing when no order was begun since the host was booted. */
int recovery_new(Dispatcher *dispatcher, Recovery **ret);
Recovery *recovery_free(Recovery *r);
DEFINE_CLEANUP(Recovery *, recovery_free)
