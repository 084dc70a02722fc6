/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The real test of a power device: powers the peer off and on, and watches it go and return. */

#include "setup/power-client.h"

typedef struct PowerTestResult {
        PowerReply measured; /* after a success */
        CheckPowerFlags
                fault; /* after a failure: CHECK_POWER_REFUSED, CHECK_POWER_MISWIRED, or 0 if it shows no fault of the device */
} PowerTestResult;

/* candidate and digest: of a device that power_job_verify() has accepted. force: although the peer runs guests. *ret is also set after a failure. */
int power_test(Transaction *t, const PeerDescription *peer, const char *candidate, uint64_t digest,
        bool force, PowerTestResult *ret);
