/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Implements read-only methods on the system bus. Explain and ExplainDetails report whether a request would be allowed, and
 * by which rule; ListMembers lists the members of each group. All use the current policy and query the hypervisors. Nothing
 * is cached or audited. */

#include "request/pipeline.h"

#include <sys/queue.h>
#include <systemd/sd-bus.h>

enum { EXPLAINS_MAX = 16 }; /* concurrent calls; see also AUTHORIZATIONS_MAX */

/* The pending calls. */
typedef struct Explains {
        Dispatcher *dispatcher; /* set by the owner; zero-initialize the rest */
        LIST_HEAD(, Explain) list; /* the newest first */
        size_t n, n_waiting; /* n_waiting: for polkit */
} Explains;

/* Drops all calls without replying. */
void explains_clear(Explains *all);

/* Handles Explain, ExplainDetails and ListMembers. Only one call at a time queries hypervisors, so that a hung
 * hypervisor's other workers remain available for fencing. */
int explain(sd_bus_message *call, Explains *all, bool lists_members, sd_bus_error *error);
