/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What a host has taken over from fence_virtd, as far as a fence depends on it. */

#include "health/model.h"

/* The socket unit that "import" has set up, if it is not active. Otherwise NULL. */
const char *health_stopped_imported_socket(const Health *h);

/* Reports a key of fence_virtd that was replaced after the executor's start. Only root can tell. */
void health_check_legacy_key(Health *h);
