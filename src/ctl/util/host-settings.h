/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The settings of fence-virt.conf(5) as the executor would load them now. It need not run. */

#include "policy/settings.h"

/* Logs nothing: "check" shows the warnings. On failure, *ret_error is a message that the caller frees. */
int host_settings_load(Settings **ret, char **ret_error);
