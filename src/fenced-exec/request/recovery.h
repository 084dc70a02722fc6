/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Completes and records the operations that a previous executor started. Its workers outlive it and normally do that;
 * new workers take over from those that died. */

#include "request/pipeline.h"

typedef struct Recovery Recovery;

/* Does nothing if no operation was started since boot. */
int recovery_new(Dispatcher *dispatcher, Recovery **ret);
Recovery *recovery_free(Recovery *recovery);
DEFINE_CLEANUP(Recovery *, recovery_free)
