/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Keeps what is known of a peer's devices in step with power.conf, which can be edited at any time. A device is identified by its agent,
 * and has the place that it has in that file. No I/O; see rules.h. */

#include "peers/states/host-states.h"

/* Moves what is known of each device to the place that it has now, and disables those that need a test. Call it with each reply, before
 * anything else of that is used. Returns true if a device has gone that may have cut the power. */
bool power_arrange_devices(HostState *h, const ListedDevice listed[static POWER_DEVICES_MAX]);
/* NULL if the peer has never had this agent, or another has taken its place. */
PowerDevice *power_find_device(HostState *h, uint64_t key);

/* A device that may not control the peer's power is disabled until it passes the real test, whatever its options, and also if it is removed
 * and added again. Of more than POWER_DOUBTED_MAX, the oldest that has no place is forgotten. */
void power_doubt_device(HostState *h, uint64_t key);
void power_end_doubt(HostState *h, uint64_t key);
bool power_device_is_doubted(const HostState *h, uint64_t key);
