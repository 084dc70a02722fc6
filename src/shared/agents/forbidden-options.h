/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The agents and options that delegate.conf and power.conf must not use. */

#include "basic/base.h"

/* Returns why the agent is forbidden (a static string), or NULL. */
const char *agent_forbidden_reason(const char *name);

/* True if the agent queries a single host, so that "off" proves nothing if another host can run the machine. */
bool agent_sees_one_host(const char *name);

/* Returns why the option is forbidden, or NULL. `name` may end at a '='. */
const char *option_forbidden_reason(const char *name);

/* True if the option's value is never secret and may be logged. */
bool option_is_harmless(const char *name);
