/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Takes the steps of the plan on the hosts, or shows them. */

#include "setup/connect-state.h"

/* Returns the exit status, after it has reported a failure. */
int connect_take_steps(Connect *c);
