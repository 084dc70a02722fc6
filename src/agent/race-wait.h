/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Holds a fence back while race-rule.h says so, and keeps the race in /run for Pacemaker's next attempt. */

#include "transport.h"

/* Returns when this node may ask for the fence; on a healthy node, within milliseconds. Ignores the deadline of the request. */
void race_wait(const Transport *t, const RequestSpec *fence);

/* For a monitor: warns if a fence would wait. */
void race_warn(void);
