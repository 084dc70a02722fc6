/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/inventory-sync.h"

/* The timeout of a list, and the longest pause before it is repeated. */
#define LIST_USEC (15 * USEC_PER_SEC)

void inventory_sync_request(InventorySync *s, uint64_t delay_usec) {
        if (!TAKE(s->stale, true) && !s->query)
                event_arm(s->timer, event_now(s->dispatcher->event) + delay_usec);
}

void inventory_sync_cancel(InventorySync *s) {
        s->query = query_free(s->query);
        s->stale = false;
        (void) sd_event_source_set_enabled(s->timer, SD_EVENT_OFF);
}

static void finish_listing(InventorySync *s, bool listed) {
        uint64_t now = event_now(s->dispatcher->event);

        s->retry_usec = listed ? 0 : s->retry_usec + (s->retry_usec < LIST_USEC ? USEC_PER_SEC : 0);
        if (s->stale)
                event_arm(s->timer, now + INVENTORY_DELAY_USEC);
        else if (!listed)
                event_arm(s->timer, now + s->retry_usec);
        (void) sd_event_source_set_enabled(s->notify, SD_EVENT_ONESHOT);
}

static void on_listed(const QueryResult *result, void *userdata) {
        InventorySync *s = userdata;
        bool listed = result->n_answered == result->n_asked;

        s->query = NULL;
        if (listed) {
                inventory_replace(&s->dispatcher->inventory, s->peer ? s->peer->node : INVENTORY_LOCAL,
                        result->records, result->n_records, s->serial);
                inventory_expire(&s->dispatcher->inventory, s->dispatcher->rules.policy);
        }
        finish_listing(s, listed);
}

static int on_timer(sd_event_source *source, uint64_t usec, void *userdata) {
        InventorySync *s = userdata;
        const Dispatcher *dispatcher = s->dispatcher;
        const Backends peer = { .list = { s->peer }, .n = 1 };
        const TaskRequest list = { .kind = WORKER_JOB_LIST,
                .labels = policy_uses_labels(dispatcher->rules.policy),
                .deadline_usec = event_now(dispatcher->event) + LIST_USEC };

        s->stale = false;
        s->serial = dispatcher->inventory.serial;
        if (query_new(s->peer ? &peer : &dispatcher->local, &list, false, on_listed, s, &s->query) < 0)
                finish_listing(s, false);
        return 0;
}

int inventory_sync_init(InventorySync *s) {
        return event_add_timer(s->dispatcher->event, &s->timer, USEC_PER_MSEC, on_timer, s);
}

void inventory_sync_done(InventorySync *s) {
        s->query = query_free(s->query);
        s->timer = sd_event_source_disable_unref(s->timer);
}
