/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/restart-lock.h"

#include "log.h"

/* Concurrent requests for the same domain make an attempt fail. */
#define RETRY_USEC   (200 * USEC_PER_MSEC)
#define TIMEOUT_USEC (3 * USEC_PER_SEC)

void restart_lock_cancel(RestartLock *l) {
        l->absence = absence_free(l->absence);
        l->timer = sd_event_source_disable_unref(l->timer);
}

static void on_absence(const char *why, void *userdata) {
        RestartLock *l = userdata;
        uint64_t next = event_now(l->owner->event) + RETRY_USEC;

        l->absence = NULL;
        if (why && next < l->deadline_usec) {
                event_arm(l->timer, next);
                return;
        }
        if (why)
                log_warning("Failed to take the start lock of domain %s: %s", l->request->name, why);
        l->done(!why, l->userdata);
}

static int on_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        RestartLock *l = userdata;
        const LockSet set = inventory_lock_set(l->inventory, l->request);
        int r = absence_new_locked(l->where, l->owner, set.uuids, set.n, false, l->deadline_usec, NULL,
                on_absence, l, &l->absence);

        if (r < 0)
                on_absence(r == -EOPNOTSUPP ? NULL : "too many requests", l);
        return 0;
}

int restart_lock_start(RestartLock *l) {
        l->deadline_usec = event_now(l->owner->event) + TIMEOUT_USEC;
        return sd_event_add_time(l->owner->event, &l->timer, CLOCK_MONOTONIC, 0, 1, on_timer, l);
}
