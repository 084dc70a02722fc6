/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Looks for the reason why other hosts do not answer, with the network that the executor lacks. */

#include "health/model.h"

/* Reports a host that none of the others answers. */
void health_check_isolation(Health *h);
/* Gives each such host the cure that fits what it sends and answers. Takes up to two seconds. */
void health_probe_lost_hosts(Health *h);
