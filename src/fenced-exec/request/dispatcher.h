/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Sets up the state that all requests share, and answers the questions that concern more than one request. */

#include "request/pipeline.h"

/* Takes over the audit. *dispatcher must be zeroed. Backends and rules are set when the configuration is loaded. */
int dispatcher_init(Dispatcher *dispatcher, sd_event *event, Audit *audit);
/* Call this when no request is left. */
void dispatcher_done(Dispatcher *dispatcher);

/* Finds an authorized off or reboot that waits for this peer: its domain was last seen running there, or no other host blocks it. The
 * filter must accept the domain. *ret gets its name and UUID. */
typedef bool (*DomainFilter)(const char *uuid, void *userdata);
bool dispatcher_find_waiting(
        const Dispatcher *dispatcher, uint32_t node, DomainFilter filter, void *userdata, FenceRequest *ret);
