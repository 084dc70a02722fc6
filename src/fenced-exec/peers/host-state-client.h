/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Asks fenced-outage which hosts are certainly off. */

#include "host-state-protocol.h"

#include <systemd/sd-event.h>

typedef struct HostStateClient HostStateClient;

typedef void (*HostStateHandler)(const HostStateReply *answer, void *userdata);

/* Calls fenced-outage at once, so that it sees who comes and goes from now on. */
int host_state_new(
        sd_event *event, const char *path, HostStateHandler handler, void *userdata, HostStateClient **ret);
HostStateClient *host_state_free(HostStateClient *o);
DEFINE_CLEANUP(HostStateClient *, host_state_free)

/* Never calls back before it returns. If fenced-outage cannot be asked, no answer comes. */
void host_state_ask(HostStateClient *o, uint64_t number, uint32_t node);

/* The host has said goodbye in this ring of corosync. */
void host_state_tell(HostStateClient *o, uint32_t node, uint64_t ring);
