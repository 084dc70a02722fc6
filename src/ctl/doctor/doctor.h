/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* doctor and test. They are the status with more time and with the costly facts, and have no rules of their own. */

#include "doctor/sources.h"
#include "health/health.h"

typedef struct Doctor {
        Health health;
        CostlyFacts costly;
        PowerChecks power_checks;
        Problems checks; /* what is shown */
} Doctor;

/* Fills in a zeroed Doctor, which must not be moved afterwards. group: NULL, or only this one is of interest, and no power device is contacted.
 * -EACCES if the caller is not root. Call doctor_done() also after a failure. */
int doctor_load(Doctor *d, const char *group);
void doctor_done(Doctor *d);

/* Copies the problems that are of interest, and whose cures apply. No I/O. */
Problems doctor_select(const Health *h);

/* Reports an error of doctor_load(). Returns EXIT_FAILURE. */
int doctor_load_error(bool json, int error);

/* Prints the checks and a count of failures and warnings. */
void doctor_print(const Problems *checks);
