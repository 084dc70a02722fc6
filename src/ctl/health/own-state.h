/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/model.h"

void health_add_own_state(Health *h);
/* The other problems of a removed host follow from that, and their cures do not apply. */
void health_reduce_to_removal(Health *h);

/* True if corosync was stopped on this host, which has closed its gate for that. */
bool health_has_left_cluster(void);
