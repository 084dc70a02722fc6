/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/model.h"

/* For a problem whose subject is a local libvirt that does not answer: adds the cure that fits the state of its units. */
void health_name_libvirt_units(const Health *h, Problem *p);
