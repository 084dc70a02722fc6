/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Held restarts, and which hosts they ask for the start lock of lock.h, as in start-permission.c. A hook of the site may delay each start.
 * tests/start-simulator has the rule of the starter. */

#include "backends/absence.h"
#include "gate/start-rule.h"
#include "world.h"

#include <string.h>

#define LOCK_TIMEOUT (3 * SEC)
#define REQUEST_MAX  (25 * SEC) /* how long after its receipt a request can act */

typedef struct Attempt {
        Stored *stored;
        uint64_t number, boot;
} Attempt;

static void later(Stored *s, uint64_t delay, EventHandler handler) {
        Attempt *a = xzalloc(sizeof(*a));

        *a = (Attempt){ s, s->attempt, s->host->boot };
        events_add(s->world->events, delay, handler, s->world, a);
}

/* NULL if the attempt has ended. */
static Stored *stored_of(const Attempt *a) {
        Stored *s = a->stored;

        return s->attempt == a->number && s->host->powered && s->host->boot == a->boot ? s : NULL;
}

static void end_attempt(Stored *s) {
        s->attempt++;
        s->lock = absence_free(s->lock);
        s->lease = (StartLease){};
        if (s->host && s->host->intents[s->domain->number].starter == s)
                s->host->intents[s->domain->number].starter = NULL;
}

static void on_due(void *userdata, void *data);

static void postpone(Stored *s) {
        end_attempt(s);
        later(s, random_between(s->world->events, 100 * MSEC, SEC), on_due);
}

bool restart_is_held(const Domain *d, const Host *h) {
        return h->stored[d->number].held_usec != 0;
}

void drop_restart(const Domain *d, Host *h) {
        h->stored[d->number].held_usec = 0;
        end_attempt(&h->stored[d->number]);
}

void cancel_restart(World *w, const Domain *d, Host *h) {
        if (!restart_is_held(d, h))
                return;
        trace_add(w, d, h, "has its restart cancelled");
        if (d->off_asked_usec == 0 || d->off_asked_usec + REQUEST_MAX < events_now(w->events))
                report_violation(w, d, h->stored[d->number].held_usec,
                        "a rebooted guest stays off, although nobody asked for that");
        drop_restart(d, h);
}

void hold_restart(World *w, Domain *d, Host *h, unsigned uuid) {
        Stored *s = &h->stored[d->number];

        s->world = w;
        s->host = h;
        s->domain = d;
        s->uuid = uuid;
        s->held_usec = events_now(w->events);
        s->held_boot = h->boot;
        postpone(s);
}

void resume_restarts(World *w, Host *h) {
        for (Stored *s = h->stored; s < h->stored + w->n_domains; s++)
                if (s->held_usec != 0)
                        postpone(s);
}

static FenceRequest request_of(const Stored *s) {
        const PolicyDomain here = describe(s->domain, &s->domain->definitions[s->host->number]);
        FenceRequest request = {};

        COPY_STRING(request.uuid, here.uuid);
        COPY_STRING(request.name, here.name);
        return request;
}

/* The hosts that need not grant the lock: this one, those that are down, and silent ones that lack the domain. */
static uint64_t find_skipped(const Stored *s, const FenceRequest *request) {
        const World *w = s->world;
        Host *h = s->host;
        uint64_t skipped = UINT64_C(1) << h->number;

        for (const Host *peer = w->hosts; peer < w->hosts + w->n_hosts; peer++) {
                Backend *b = h->backends.list[peer->number];

                b->node = peer->number + 1;
                b->unresponsive = peer != h && !is_in_ring(h, peer);
                if (is_down(w, h, peer) && (!peer_of(h, peer) || down_covers(w, h, peer, request->uuid)))
                        skipped |= UINT64_C(1) << peer->number;
        }
        return skipped | inventory_lock_exempt(&h->inventory, &h->backends, request);
}

static void check_delay(const Stored *s, uint64_t skipped) {
        World *w = s->world;
        const Host *h = s->host;

        for (const Host *peer = w->hosts; !w->administered && peer < w->hosts + w->n_hosts; peer++)
                if (!(skipped >> peer->number & 1) && !is_in_ring(h, peer) &&
                        h->links[peer->number].has_listed && !peer->stored[s->domain->number].was_defined &&
                        !is_defined(s->domain, peer->number))
                        report_violation(w, s->domain, s->held_usec,
                                "a restart waits for a silent peer that has never had the guest");
}

/* The product assumes that a host is given no second instance of a guest while it is unreachable. */
static uint64_t find_lacking(const Stored *s, uint64_t skipped) {
        const Host *h = s->host;
        uint64_t lacking = 0;

        for (unsigned i = 0; i < s->world->n_hosts; i++)
                if (skipped >> i & 1 && h->links[i].has_listed &&
                        inventory_count(&h->inventory, i + 1, s->domain->uuids[s->uuid], DOMAIN_PRESENT) ==
                                0)
                        lacking |= UINT64_C(1) << i;
        return lacking;
}

static void take_lock(Stored *s, AbsenceDone done) {
        const FenceRequest request = request_of(s);
        const LockSet set = inventory_lock_set(&s->host->inventory, &request);
        const AbsenceRequest lock = { .uuids = set.uuids,
                .n_uuids = set.n,
                .deadline_usec = LOCK_TIMEOUT,
                .skipped = find_skipped(s, &request),
                .lock_start = true,
                .needs_reply = true,
                .done = done,
                .userdata = s };

        check_delay(s, lock.skipped);
        s->skipped |= lock.skipped;
        s->lacking |= find_lacking(s, lock.skipped);
        s->renewal_usec = events_now(s->world->events);
        int r = absence_new(&s->host->backends, &lock, &s->lock);
        if (r < 0)
                done(r == -EOPNOTSUPP ? NULL : "busy", s);
}

static void check_held_start(const Stored *s) {
        World *w = s->world;
        Domain *d = s->domain;
        bool has_asked_all = s->skipped == UINT64_C(1) << s->host->number;

        /* An administrator may remove hosts, or their records. */
        if (s->held_usec < d->off_usec && has_asked_all && !w->administered &&
                s->host->lost_usec < s->held_usec)
                report_violation(
                        w, d, s->held_usec, "a guest was started after \"off\", for an earlier request");
        /* It may have migrated since it was started on such a host. */
        for (const Instance *c = d->instances; c < d->instances + INSTANCES_MAX; c++)
                if (c->state > INSTANCE_SAVED &&
                        (s->lacking >> c->host & 1 ||
                                (c->born_usec > s->held_usec && s->lacking >> d->home & 1)))
                        return;
        check_start(w, &(Claim){ d, 1U << s->uuid, "", s->host, s->locked_usec, !has_asked_all });
}

/* A start beside such an image is outside the assumption of find_lacking(). */
static bool was_saved_unseen(const Stored *s) {
        for (const Instance *c = s->domain->instances; c < s->domain->instances + INSTANCES_MAX; c++)
                if (c->state == INSTANCE_SAVED && s->lacking >> c->host & 1)
                        return true;
        return false;
}

/* Our hook runs after that of the site. */
static void on_hook(void *userdata, void *data) {
        Stored *s = stored_of(data);
        World *w = userdata;

        if (!s)
                return;
        Domain *d = s->domain;
        Host *h = s->host;
        const StartFacts facts = { events_now(w->events) };
        StartVeto veto = start_recheck(&(HeldStart){ HELD_RESTART }, s->lease.expiry_usec, &facts);
        if (veto != START_VETO_NONE || !gate_admits(w, h, d, &d->definitions[h->number]) ||
                lock_is_held(&h->intents[d->number].lock, facts.now_usec) || find_instance(d, h->number)) {
                postpone(s);
                return;
        }
        check_held_start(s);
        w->counts[COUNT_HELD_STARTED]++;
        if (!d->lives && !was_saved_unseen(s))
                cold_start(w, d, h);
        drop_restart(d, h);
}

static void on_renewed(const char *why, void *userdata) {
        Stored *s = userdata;

        s->lock = NULL;
        if (!why)
                lease_renew(&s->lease, s->renewal_usec, events_now(s->world->events));
}

static void on_renewal_due(void *userdata, void *data) {
        Stored *s = stored_of(data);

        if (!s)
                return;
        if (!s->lock && lease_needs_renewal(&s->lease, events_now(s->world->events)))
                take_lock(s, on_renewed);
        later(s, LOCK_RENEW_USEC, on_renewal_due);
}

static void on_locked(const char *why, void *userdata) {
        Stored *s = userdata;
        Events *events = s->world->events;

        s->lock = NULL;
        if (why || !s->host->powered || s->host->intents[s->domain->number].starter) {
                postpone(s);
                return;
        }
        trace_add(s->world, s->domain, s->host, "begins its held start");
        s->host->intents[s->domain->number].starter = s;
        s->locked_usec = s->renewal_usec;
        s->lease = (StartLease){ true, lock_expiry(s->locked_usec), true };
        later(s, LOCK_RENEW_USEC, on_renewal_due);
        later(s, random_between(events, 0, random_percent(events, 85) ? 50 * MSEC : 25 * SEC), on_hook);
}

static void on_due(void *userdata, void *data) {
        Stored *s = stored_of(data);
        World *w = userdata;

        if (!s)
                return;
        Domain *d = s->domain;
        Host *h = s->host;
        /* The definition of a transient guest does not survive a boot. */
        if (s->held_boot != h->boot && !is_defined(d, h->number)) {
                drop_restart(d, h);
                return;
        }
        for (unsigned i = 0; i < w->n_hosts; i++)
                if (is_in_ring(h, &w->hosts[i]) && has_process(d, i)) {
                        drop_restart(d, h);
                        return;
                }
        s->skipped = s->lacking = 0;
        if (!may_start(w, d, h) || h->intents[d->number].starter || s->has_departed ||
                s->held_usec <= h->doubt_usec)
                postpone(s);
        else
                take_lock(s, on_locked);
}

static Host *find_silent_peer(World *w, const Host *h) {
        unsigned first = (unsigned) random_below(w->events, w->n_hosts);

        for (unsigned i = 0; i < w->n_hosts; i++) {
                Host *peer = &w->hosts[(first + i) % w->n_hosts];

                if (peer != h && peer_of(h, peer) && !is_in_ring(h, peer) && !is_down(w, h, peer))
                        return peer;
        }
        return NULL;
}

static bool exists(const World *w, Domain *d) {
        for (unsigned i = 0; i < w->n_hosts; i++)
                if (find_instance(d, i))
                        return true;
        return d->left_from;
}

void inject_restart_event(World *w) {
        Domain *d = &w->domains[random_below(w->events, w->n_domains)];

        for (Host *h = w->hosts; !w->administered && h < w->hosts + w->n_hosts; h++) {
                bool runs = has_process(d, h->number);
                Host *silent = h->powered && (runs || restart_is_held(d, h)) ? find_silent_peer(w, h) : NULL;

                if (silent && runs)
                        request_reboot(w, h, d);
                else if (silent && !d->disks && !exists(w, d) && may_start(w, d, silent))
                        cold_start(w, d, silent);
        }
}

static bool is_whole(const World *w) {
        for (const Host *h = w->hosts; h < w->hosts + w->n_hosts; h++)
                if (h->joined && (!h->configured || !is_in_ring(h, w->hosts)))
                        return false;
        return true;
}

/* These need the operator, and the status says so. */
static bool has_obstacle(const World *w, const Domain *d) {
        for (const Host *h = w->hosts; h < w->hosts + w->n_hosts; h++)
                if (h->stored[d->number].has_departed || find_instance((Domain *) d, h->number))
                        return true;
        return false;
}

static bool runs_on_any(const World *w, Domain *d) {
        for (unsigned i = 0; i < w->n_hosts; i++)
                if (has_process(d, i))
                        return true;
        return false;
}

void check_progress(World *w) {
        if (w->administered || !is_whole(w))
                return;
        for (const Host *h = w->hosts; h < w->hosts + w->n_hosts; h++) {
                if (h->joined && h->doubt_usec != 0)
                        report_violation(w, NULL, events_now(w->events),
                                "saved guests are still held after all faults have ended");
                for (Domain *d = w->domains; d < w->domains + w->n_domains; d++) {
                        if (restart_is_held(d, h) && !has_obstacle(w, d))
                                report_violation(w, d, events_now(w->events),
                                        "a rebooted guest is still off after all faults have ended");
                        if (h->stored[d->number].has_departed && runs_on_any(w, d))
                                report_violation(w, d, events_now(w->events),
                                        "a guest that runs on a peer still counts as migrated to an unknown host");
                }
        }
}
