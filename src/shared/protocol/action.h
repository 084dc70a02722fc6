/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Fence actions and power states. */

#include "basic/base.h"

/* The actions that a guest can request. The values are part of the wire protocol. */
typedef enum Action : uint32_t {
        ACTION_NULL = 0,
        ACTION_OFF = 1,
        ACTION_REBOOT = 2,
        ACTION_ON = 3,
        ACTION_STATUS = 4,
        ACTION_MONITOR = 5, /* checks the fence device itself */
        ACTION_LIST = 6,
        _ACTION_MAX,
} Action;

/* Zero is unknown, so that a cleared struct never means "fenced". */
typedef enum PowerState : uint32_t {
        POWER_UNKNOWN = 0,
        POWER_ON = 1,
        POWER_OFF = 2, /* not running on any host */
        POWER_NOT_HERE = 3, /* not running on this host, but possibly on another */
} PowerState;

/* "off", "reboot", ...; NULL for an unknown value. Static storage. */
const char *action_to_string(Action a);

/* The reverse. -EINVAL for any other text. */
int action_from_string(const char *s, Action *ret);

/* True for off, reboot, and on. */
bool action_changes_power(Action a);

/* True for off and reboot. */
bool action_kills(Action a);

/* True for the actions that name a domain: off, reboot, on, and status. */
bool action_has_target(Action a);
