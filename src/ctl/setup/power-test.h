/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The real test of a power device: powers the peer off and on, and watches it go and return. */

#include "setup/power-client.h"

typedef struct PowerTest {
        const PeerDescription *peer;
        /* Of a device that power_job_verify() has accepted */
        const char *candidate, *agent;
        uint64_t digest;
        bool is_saved; /* with the same options, but for its password, probe and permission */
        bool force; /* although the peer runs guests */
} PowerTest;

/* From the beginning of the test, the executor does not use the device. After a success, the caller ends that with DEVICE_EVENT_TEST_PASSED.
 * After a failure, it ends only if the command was refused or not sent. */
int power_test(Transaction *t, const PowerTest *test, PowerReply *ret_measured);
