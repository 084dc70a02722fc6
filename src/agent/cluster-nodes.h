/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Asks corosync for the nodes of this node's cluster, and finds out for the host which machines they are. */

#include "protocol/node-report.h"
#include "race-rule.h"

/* Has the listed nodes, and says which its corosync has just heard. Sends no packet, and reports nothing on any failure. */
NodeReport cluster_nodes_report(void);

Partition cluster_partition(void);
