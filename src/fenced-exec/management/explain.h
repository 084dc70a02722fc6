/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Two calls on the system bus. Explain: would this request be allowed, and by which rule? ListMembers:
 * who is in which group? The answers come from the policy in force and from the hypervisors. Nothing is
 * changed, remembered or audited. */

#include "request/context.h"

#include <sys/queue.h>
#include <systemd/sd-bus.h>

enum { EXPLAINS_MAX = 16 }; /* calls at once; see also AUTHORIZATIONS_MAX */

/* The calls that are not answered yet. */
typedef struct Explains {
        Dispatcher *dispatcher; /* set by the owner; all else begins as zero */
        LIST_HEAD(, Explain) list; /* the newest first */
        size_t n, n_waiting; /* n_waiting: for polkit */
} Explains;

/* Gives all calls up without an answer. */
void explains_clear(Explains *x);

/* The handlers of the calls; userdata is the Explains. Only one call at a time asks hypervisors, so
 * that fencing keeps the other workers of a hypervisor that hangs. */
int explain(sd_bus_message *call, void *userdata, sd_bus_error *error);
int explain_members(sd_bus_message *call, void *userdata, sd_bus_error *error);
