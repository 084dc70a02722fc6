/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* These read the files of this host. */

#include "gate/held-start.h"
#include "health/model.h"

void health_add_held_starts(Health *h);
/* Marks the stopped members that have migrated to an unknown host. Call it before their reasons are set. */
void health_check_departures(Health *h);

/* What a held start waits for, as a clause. The caller frees it. */
char *health_held_reason(const HeldStart *held, bool gate_is_closed);
/* "restart" or "autostart" */
const char *health_held_kind(const HeldStart *held);
/* False for the record of a request that is still waiting for the start, and for one that has ended. */
bool health_start_is_held(const HeldStart *held);
