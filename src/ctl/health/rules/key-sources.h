/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Groups whose guests ask over TCP or multicast, although Sources= has neither their key nor their address. */

#include "health/rules/rules.h"

/* For the problem of a member without a channel. If the guests of the group seem to use the network, a channel would not help them:
 * gives the problem the cure with their key, and returns true. */
bool key_source_offer(const HostFacts *f, const char *group, Problem *p);
