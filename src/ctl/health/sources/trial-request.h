/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Sends the requests of protocol/trial.h. No packet leaves this host. */

#include "protocol/trial.h"

#include <systemd/sd-bus.h>

/* Sends one to the listener of that stage. Does not block for long. Returns the socket, which must stay open until the request has arrived;
 * -EOPNOTSUPP if a firewall or the settings of the listener keep this host from reaching it; or another negative errno. */
int trial_request_send(sd_bus *bus, TrialStage stage, uint64_t token);
