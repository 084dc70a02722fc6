/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Keeps one host's part of the inventory current: lists its domains on request, and retries until that succeeds. */

#include "request/pipeline.h"

typedef struct InventorySync {
        Dispatcher *dispatcher;
        Backend *peer; /* NULL for this host */
        sd_event_source *notify; /* borrowed; enabled after each attempt */

        sd_event_source *timer;
        Query *query;
        bool stale; /* another list is due */
        uint64_t serial, retry_usec;
} InventorySync;

/* Collects the events of one start or migration into one list. */
#define INVENTORY_DELAY_USEC (500 * USEC_PER_MSEC)

int inventory_sync_init(InventorySync *s);
void inventory_sync_done(InventorySync *s);
void inventory_sync_request(InventorySync *s, uint64_t delay_usec);
void inventory_sync_cancel(InventorySync *s);
