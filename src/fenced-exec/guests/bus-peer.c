/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/bus-peer.h"
#include "log.h"

BusPeer *bus_peer_free(BusPeer *p) {
        if (!p)
                return NULL;
        LIST_REMOVE(p, entry);
        bus_process_close(p->process, p->n);
        while (p->n > 0) {
                Session *c = p->sessions[--p->n];

                c->gone = NULL; /* a session that changes a domain outlives the peer */
                session_abort(c, "the listener is gone");
        }
        bus_process_leave(p->process);
        bus_filter_free(p->filter);
        sd_event_source_disable_unref(p->later);
        sd_bus_close_unref(p->bus);
        free(p);
        return NULL;
}

void bus_warn_dropped(WarningLimit *c, uint64_t now_usec, pid_t pid, const char *reason) {
        static const Rate rate = { .per_second = 1, .burst = 10 };

        if (!bucket_take(&c->bucket, rate, now_usec)) {
                c->n_suppressed++;
                return;
        }
        log_warning("Dropping the listener with pid %d: %s (%u earlier warnings were not logged).",
                (int) pid, reason, TAKE(c->n_suppressed, 0));
}

void bus_peer_drop_now(BusPeer *p, const char *reason) {
        bus_warn_dropped(p->warning_limit, event_now(p->guests->dispatcher->event), p->pid, reason);
        bus_peer_free(p);
}

static int on_later(sd_event_source *source, void *userdata) {
        BusPeer *p = userdata;

        bus_peer_drop_now(p, p->drop_reason);
        return 0;
}

void bus_peer_drop(BusPeer *p, const char *reason) {
        if (!p->later && sd_event_add_defer(p->guests->dispatcher->event, &p->later, on_later, p) >= 0)
                p->drop_reason = reason;
}

void bus_peer_check_unread(BusPeer *p) {
        uint64_t n = 0;

        if (sd_bus_get_n_queued_write(p->bus, &n) >= 0 && bus_unread_is_over(&p->unread, n))
                bus_peer_drop(p, "it does not read its replies");
}
