/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Pacemaker's history does not name the device that fenced a node. So a fence proves a power cut only if every device or topology level
 * that could have been used cuts power. No I/O. */

#include "basic/xml.h"
#include "ipc/outage-protocol.h"

typedef struct FenceDevices {
        xmlNodePtr configuration; /* of the CIB */
        xmlNodePtr registered; /* the output of stonith_admin --list-registered */
        const char *site_agents; /* see OutageQuery */
} FenceDevices;

/* Writes why fencing this node does not prove a power cut, or "". Returns true if Pacemaker may report it as fenced on the strength of
 * sbd alone; see sbd.h. */
bool power_agents_check(const FenceDevices *d, const char *node, char ret[static REJECTION_SIZE]);

/* False only if Pacemaker certainly has no way to fence this node. */
bool power_agents_may_fence(const FenceDevices *d, const char *node);
