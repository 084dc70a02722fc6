/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/facts/executor.h"

/* if_lost and its cause, in words. The caller frees it. */
char *health_host_outlook(const HealthHost *host);
