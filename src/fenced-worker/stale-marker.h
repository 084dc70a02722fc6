/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* libvirt's hook cannot tell a domain that left from one that was killed while it was leaving, so
 * it notes that the domain may run elsewhere. A worker that has proof of the death notes here that
 * the hook's note is wrong. Both notes survive a reboot of the host. */

#include "migration-state.h"

void stale_marker_record(const char *directory, const MarkerPaths *p, const char *uuid);

/* Is the hook's current note the one that is wrong? */
bool stale_marker_is_recorded(const char *directory, const MarkerPaths *p, const char *uuid);
