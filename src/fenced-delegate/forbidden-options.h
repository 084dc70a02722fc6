/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What must not be in delegate.conf, and why. */

#include "base.h"

/* NULL if this agent may fence, else a sentence for the operator. Static storage. */
const char *agent_objection(const char *name);

/* The agent asks one host. "Off" means little there if another host can run the machine. */
bool agent_sees_one_host(const char *name);

/* NULL if an agent may get this option from the operator. `name` may end at a '='. */
const char *option_objection(const char *name);

/* Never a password: may be in a log. */
bool option_is_harmless(const char *name);
