/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads node states and the fence history from Pacemaker. */

#include "fence-history.h"

typedef struct NodeStatus {
        FenceStatus fence;
        bool online;
        bool failed; /* offline and unclean, although Pacemaker had seen it join and not shut down */
        bool needs_sbd, has_method; /* see power-agents.h */
} NodeStatus;

typedef struct PacemakerOutput {
        const char *status, *configuration, *registered; /* XML of crm_mon, cibadmin and stonith_admin */
} PacemakerOutput;

/* A value of *ret_why. */
extern const char pacemaker_fencing_is_disabled[];

/* Returns the number of nodes, or 0 with *ret_why set if the output is unusable. No I/O. */
size_t pacemaker_parse(const PacemakerOutput *output, const OutageQuery *site, int64_t now_sec,
        NodeStatus *ret, size_t max, const char **ret_why);

/* Queries Pacemaker through fence-virt-pacemaker@.service. *fd caches the connection and starts as -1. */
size_t pacemaker_query(int *fd, const OutageQuery *site, NodeStatus *ret, size_t max, const char **ret_why);
