/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Pacemaker fences hosts, and keeps a history of that. */

#include "fence-history.h"

typedef struct PacemakerOutput {
        const char *status, *configuration, *registered; /* XML of crm_mon, cibadmin and stonith_admin */
} PacemakerOutput;

/* Returns the number of nodes, or 0 and why nothing can be concluded: *ret_why. No I/O. */
size_t pacemaker_parse(const PacemakerOutput *output, const OutageQuery *site, int64_t now_sec, Fencing *ret,
        size_t max, const char **ret_why);

/* Asks Pacemaker through fence-virt-pacemaker@.service. *fd: a connection to that, or -1. */
size_t pacemaker_ask(int *fd, const OutageQuery *site, Fencing *ret, size_t max, const char **ret_why);
