/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Decides from the facts of all hosts whether the site that is wanted can be reached, and which steps each host still needs. No I/O. */

#include "setup/connect-model.h"

/* Returns NULL, or an error message that the caller frees. May be repeated with further facts. */
char *connect_plan_make(ConnectPlan *p);

/* True if a host has not looked up a name that the plan's corosync.conf has for an address. */
bool connect_plan_lacks_lookup(const ConnectPlan *p, const ConnectHost *h);
/* True if both are named, and their corosync does not connect them already at the addresses that are wanted. */
bool connect_plan_must_prove(const ConnectPlan *p, const ConnectHost *a, const ConnectHost *b);
/* What STEP_WRITE_CONF writes there. The caller frees it. */
char *connect_plan_conf(const ConnectPlan *p, const ConnectHost *h);

static inline bool connect_step_waits(ConnectStep step) {
        return step == STEP_AWAIT_LEAVING || step == STEP_AWAIT_COROSYNC || step == STEP_AWAIT_HOSTS;
}

/* For such a step: NULL if the states of the hosts show that it is complete on this one, else why not. The caller frees it. */
char *connect_plan_obstacle(const ConnectPlan *p, const ConnectHost *h, ConnectStep step);
