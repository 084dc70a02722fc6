/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads the settings of a fence race from this node's CIB, and asks Pacemaker's scheduler whom they prefer. */

#include "race-rule.h"

/* Takes nine seconds at most. RACE_SETTINGS_ASSUMED on any failure. */
RaceSettings race_settings_read(void);

/* For nvpair and fencing-level elements as cibadmin prints them. If several have one name, as with rules or several devices, the worst value counts. A value
 * that cannot be read counts as the assumed one. */
RaceSettings race_settings_parse(const char *xml);
