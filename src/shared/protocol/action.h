/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "base.h"

/* What a guest may ask for. The values cross the wire. */
typedef enum Action {
        ACTION_NULL = 0,
        ACTION_OFF = 1,
        ACTION_REBOOT = 2,
        ACTION_ON = 3,
        ACTION_STATUS = 4,
        ACTION_MONITOR = 5, /* does the fence device itself work? */
        ACTION_LIST = 6,
        _ACTION_MAX,
} Action;

/* Whether a domain runs. Zero claims nothing, so a cleared struct never says "fenced". */
typedef enum PowerState {
        POWER_UNKNOWN = 0,
        POWER_ON = 1,
        POWER_OFF = 2, /* it runs nowhere */
        POWER_NOT_HERE = 3, /* it does not run on this host, but may run on another one */
} PowerState;

/* "off", "reboot", ...; NULL for an unknown value. Static storage. */
const char *action_to_string(Action a);

/* The reverse. -EINVAL for any other text. */
int action_from_string(const char *s, Action *ret);

/* True for off, reboot, and on. */
bool action_changes_power(Action a);

/* True for the actions that name a domain: off, reboot, on, and status. */
bool action_has_target(Action a);
