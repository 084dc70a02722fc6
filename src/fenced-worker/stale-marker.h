/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Records that a migration marker is stale. The hook cannot tell a completed outgoing migration from a domain killed
 * during one, so it marks both as possibly running on another host. A worker with proof of termination overrides the
 * marker here. Marker and record both survive a reboot. */

#include "migration-state.h"

void stale_marker_record(const char *directory, const MarkerPaths *p, const char *uuid);

/* True if the hook's current marker is the one recorded as stale. */
bool stale_marker_is_recorded(const char *directory, const MarkerPaths *p, const char *uuid);
