/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Pacemaker fences hosts, and keeps a history of that. */

#include "fence-history.h"

/* Reads the XML of crm_mon. Returns how many hosts it speaks of, or 0 and why nothing can be concluded from it: *ret_why. Pure. */
size_t pacemaker_parse(
        const char *xml, size_t size, int64_t now_sec, Fencing *ret, size_t max, const char **ret_why);

/* Asks Pacemaker, by fence-virt-pacemaker@.service. *fd: a connection to that, or -1. */
size_t pacemaker_ask(int *fd, Fencing *ret, size_t max, const char **ret_why);
