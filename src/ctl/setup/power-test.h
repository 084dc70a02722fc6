/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The real test of a power device: powers the peer off and on, and watches it go and return. */

#include "setup/power-client.h"

/* candidate and digest: of a device that power_job_verify() has accepted. force: although the peer runs guests. *ret has the times that
 * were measured. */
int power_test(Transaction *t, const PeerDescription *peer, const char *candidate, uint64_t digest,
        bool force, PowerReply *ret);
