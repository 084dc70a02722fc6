/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The trial start of a service. */

#include "health/facts/trials.h"

#include <systemd/sd-bus.h>

/* Asks systemd to start it. Sets the outcome if that is refused. */
void service_trial_begin(sd_bus *bus, TrialResult *trial);

/* Returns TRIAL_PENDING, TRIAL_PASSED or TRIAL_START_FAILED. With the last, and with the first after a failed attempt, it sets the detail. */
TrialOutcome service_trial_poll(sd_bus *bus, TrialResult *trial, uint64_t elapsed_usec);
