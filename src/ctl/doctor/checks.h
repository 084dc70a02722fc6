/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The checks of doctor. Each adds to Doctor.checks, or refines the problems of the health model. fence-virtctl-json(5)
 * lists their IDs.
 *
 * The commands of a problem may be run without further thought. A cure that stops a guest, asserts that a host has no
 * power, or belongs on another machine is given in words only. */

#include "doctor/context.h"

void doctor_check_activity(Doctor *d);
void doctor_check_channels(Doctor *d);
void doctor_check_configuration(Doctor *d);
void doctor_check_firewall(Doctor *d);
void doctor_check_libvirt(Doctor *d);
void doctor_check_listeners(Doctor *d);
void doctor_check_multicast(Doctor *d);
void doctor_check_names(Doctor *d);
void doctor_check_peers(Doctor *d);
void doctor_check_power(Doctor *d);
void doctor_check_remote(Doctor *d);

/* Has the power devices checked now, and loads the health model again. Errors as health_load(). */
int doctor_refresh_power(Doctor *d);
