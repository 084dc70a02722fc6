/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The side of host-state-protocol.h that answers. */

#include "host-state-protocol.h"

#include <systemd/sd-event.h>

enum { HOST_STATE_CLIENTS_MAX = 8 };

/* Returns the HostStateKind to answer with, or 0 for a goodbye. Negative errno ends the event loop. */
typedef int (*HostStateAsked)(const HostStateQuery *q, void *userdata);

/* Needs zeroed memory, but for the first three. */
typedef struct HostStateServer {
        sd_event *event; /* borrowed */
        HostStateAsked asked;
        void *userdata;
        sd_event_source *accepting, *clients[HOST_STATE_CLIENTS_MAX];
} HostStateServer;

/* Serves whoever connects to this socket, which is borrowed. Only root may say that a host is off. */
int host_state_server_listen(HostStateServer *s, int listening);
void host_state_server_done(HostStateServer *s);

/* Tells everybody that this host is off. */
void host_state_server_tell(HostStateServer *s, uint32_t node);
