/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The records of starts, for the status and for "gate". */

#include "gate/held-start.h"

/* What a held start waits for, as a clause. The caller frees it. */
char *health_held_reason(const HeldStart *held, bool gate_is_closed);
/* False for the record of a request that is still waiting for the start, and for one that has ended. */
bool health_start_is_held(const HeldStart *held);
