/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The trial start of a service. */

#include "health/facts/trials.h"

#include <systemd/sd-bus.h>

/* For an inactive service: true if its last run has exited with status 0, and began after systemd last loaded the units. */
bool service_has_succeeded(sd_bus *bus, const char *service);

/* Asks systemd to start it. Sets the outcome if that is refused. */
void service_trial_begin(sd_bus *bus, TrialResult *trial);

/* Returns TRIAL_PENDING, TRIAL_PASSED or TRIAL_START_FAILED. With the last, and with the first after a failed attempt, it sets the detail.
 * *is_started_again is false at first, and records that a service that had exited was started once more. */
TrialOutcome service_trial_poll(sd_bus *bus, TrialResult *trial, bool *is_started_again);
