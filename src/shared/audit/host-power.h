/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The audit records of powering another host off and on. */

#include "audit/audit.h"
#include "audit/fence-request.h"

typedef enum HostPowerStep {
        HOST_POWER_OFF_BEGUN = 0,
        HOST_POWER_FOUND_OFF,
        HOST_POWER_OFF,
        HOST_POWER_OFF_FAILED,
        HOST_POWER_ON,
        HOST_POWER_ON_FAILED,
} HostPowerStep;

/* cause: may be empty. detail: a clause, or "". */
void audit_host_power(Audit *audit, const FenceRequest *cause, const char *host, const char *agent,
        HostPowerStep step, const char *detail);
