/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds out which machines the nodes of this node's cluster are, for the host. */

#include "protocol/node-report.h"

/* Has this node, and the others that answer on its link. Reports nothing on any failure. */
NodeReport cluster_nodes_report(void);
