/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds out which machines the nodes of this node's cluster are, for the host. */

#include "protocol/node-report.h"

/* False unless corosync runs with a list of nodes. It is quick. */
bool cluster_has_nodes(void);

/* Has this node, and the others that answer on its link. Takes under a second, and reports nothing on any failure. */
NodeReport cluster_nodes_report(void);
