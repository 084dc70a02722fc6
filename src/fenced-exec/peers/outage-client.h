/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The executor's connection to fenced-outage (outage-protocol.h). */

#include "ipc/outage-protocol.h"

#include <systemd/sd-event.h>

typedef struct OutageClient {
        const char *path;
        /* reply: NULL when fenced-outage is unavailable */
        void (*handler)(const OutageReply *reply, void *userdata);
        void *userdata;
        OutageQuery query; /* the owner sets local_node and power_agents */
        bool waiting; /* for the reply to sent_serial */
        uint64_t sent_serial;
        sd_event_source *io, *reconnect;
} OutageClient;

int outage_client_start(OutageClient *c, sd_event *event);
void outage_client_done(OutageClient *c);

/* Discards the reply that may be in transit, and queries again. */
void outage_client_refresh(OutageClient *c);
/* Makes fenced-outage poll Pacemaker now, unless a query is in transit. */
void outage_client_poll(OutageClient *c);
