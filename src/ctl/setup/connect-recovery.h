/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What "connect" says after a step has failed. No I/O. */

#include "setup/connect-model.h"

/* Lines that say what does not work now, and give the command that goes on and the one that goes back. The caller frees them. */
char *connect_plan_recovery(const ConnectPlan *p, ConnectStep failed);
