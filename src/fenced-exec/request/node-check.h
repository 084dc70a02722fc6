/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Gathers the facts for the witnesses of policy/sightings.h at a monitor:
 *
 *   1. LIST, with the MAC addresses if there is a report
 *   2. RESOLVE for the stopped domains that matter
 *   3. with peers, one more that carries the sightings to them */

#include "request/witnesses.h"

typedef struct NodeCheckRequest {
        const Requester *requester;
        bool by_names;
        const NodeReport *report;
        uint64_t report_usec; /* see Testimony */
        uint64_t deadline_usec;
        Trace trace;
        /* objection: why the monitor must fail, or NULL. The check is freed when this returns */
        void (*done)(const Objection *objection, void *userdata);
        void *userdata;
} NodeCheckRequest;

/* Borrows the requester and the report. Never calls `done` before it returns. */
[[nodiscard]] int node_check_new(Dispatcher *dispatcher, const NodeCheckRequest *request, NodeCheck **ret);
/* Accepts NULL, returns NULL. */
NodeCheck *node_check_free(NodeCheck *check);

/* On a host without peers, has the bridges asked about its stopped members. No monitor waits for that: of the hosts that hear one by
 * multicast, a slow one would not get to answer. */
void node_check_watch_bridges(Dispatcher *dispatcher);
