/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The record of this host's maintenance, which the executor keeps in GATE_DIR, with a copy in STATE_DIR. It is for the status and the history;
 * whether the peers count the host as down depends on their evidence alone. */

#include "basic/base.h"
#include "state/directories.h"

/* One line: the stage, the time and the user, separated by spaces. */
#define GATE_MAINTENANCE "maintenance"

/* These values are stored. */
typedef enum MaintenanceStage {
        MAINTENANCE_NONE = 0,
        MAINTENANCE_ANNOUNCED = 1,
        MAINTENANCE_ACKNOWLEDGED = 2, /* by a peer, which tells the others */
} MaintenanceStage;

typedef struct Maintenance {
        MaintenanceStage stage;
        uint64_t since_usec; /* CLOCK_REALTIME. 0 if unknown */
        char user[64]; /* "" unless it began with fence-virtctl maintenance */
} Maintenance;

/* A record that is missing or damaged is MAINTENANCE_NONE. */
Maintenance maintenance_load(StateDir dir);
int maintenance_store(StateDir dir, const Maintenance *m);
