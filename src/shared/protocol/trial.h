/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A trial shows that a request would reach the executor. It is a status request for a name that no domain can have, and is never answered.
 *
 *   1. fence-virtctl calls Begin() -> (t token), on an interface of the system bus that only root may use.
 *   2. It sends a request with that token to each listener. A datagram goes over the loopback interface.
 *   3. The executor notes each arrival, and drops the request. For a datagram, it also asks fenced-callback for a callback that is overdue.
 *   4. fence-virtctl calls Get(t token) -> (u stages) until all stages are reached.
 *
 * The interface is not public. */

#include "protocol/wire.h"

#define TRIAL_INTERFACE "org.fencevirt1.Trial"

typedef enum TrialStage {
        TRIAL_STAGE_CHANNEL = 1 << 0,
        TRIAL_STAGE_TCP = 1 << 1,
        TRIAL_STAGE_MULTICAST = 1 << 2,
        TRIAL_STAGE_CALLBACK = 1 << 3,
} TrialStage;

/* It lacks only the callback address of a datagram. */
Request trial_request(uint64_t token);

/* False for any other request. */
[[nodiscard]] bool trial_read_token(const Request *request, uint64_t *ret);
