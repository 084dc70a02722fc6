/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Compares the groups, keys, settings and power devices of the hosts that join or leave with those of the site. */

#include "setup/connect-state.h"

/* Adds to a complete plan. Returns NULL, or an error message that the caller frees. */
char *connect_plan_files(Connect *c);
