/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Runs all checks, and prints their results. */

#include "doctor/context.h"

/* Fills d->checks, including the problems of the health model, in the order in which they should be cured. */
void doctor_examine(Doctor *d);

/* Reports an error of doctor_load(). Returns EXIT_FAILURE. */
int doctor_load_error(bool json, int error);

/* Prints the checks and a count of failures and warnings. */
void doctor_print(const Problems *checks);
