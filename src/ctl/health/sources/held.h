/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The records of starts, for the status and for "gate". */

#include "gate/held-start.h"

/* What a held start waits for, as a clause. The caller frees it. */
char *health_held_reason(const HeldStart *held, bool gate_is_closed);
/* True if the host has yet to make this start, and would do so without its request. */
bool health_start_is_pending(const HeldStart *held);
