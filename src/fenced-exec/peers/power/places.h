/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A peer's devices are known by their places in power.conf, which can be edited at any time. No I/O; see rules.h. */

#include "peers/states/host-states.h"

/* Moves what is known of each device to the place that it has now. Call it with each reply, before anything else of that is used. Returns
 * true if a device has gone that may have cut the power. */
bool power_arrange_devices(HostState *h, const ListedDevice listed[static POWER_DEVICES_MAX]);
