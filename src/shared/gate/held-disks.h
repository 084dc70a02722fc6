/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Judges the disks of a start with PERMIT_DISKS again, for root. */

#include "gate/start-rule.h"

/* True if the domain's definition or this host's exports have changed since the record was accepted, and its disks are not known to be local
 * now. name: its present one. */
bool held_disks_have_become_shared(const HeldStart *held, const char *name);
