/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "world.h"

typedef struct Migration {
        Domain *domain;
        uint64_t number;
} Migration;

/* After up to so long. */
static void later(World *w, uint64_t most, EventHandler handler, Domain *d, uint64_t number) {
        Migration *m = fresh(sizeof(*m));

        *m = (Migration){ d, number };
        events_add(w->events, between(w->events, 0, most), handler, w, m);
}

static void on_confirmed(void *userdata, void *data) {
        const Migration *m = data;
        Copy *source = find_end(m->domain, m->number, COPY_LEFT);

        if (source)
                change_copy(userdata, m->domain, source, COPY_NONE);
}

static void migrate(World *w, Domain *d, Copy *c);

static void go_on(World *w, Domain *d, Copy *c) {
        c->migration = 0;
        c->single = false;
        change_copy(w, d, c, COPY_RUNS);
}

/* Whoever drives the migration tells the arriving copy to run, and then the other one to end. */
static void on_finished(void *userdata, void *data) {
        const Migration *m = data;
        World *w = userdata;
        Domain *d = m->domain;
        Copy *source = find_end(d, m->number, COPY_SENT), *target = find_end(d, m->number, COPY_COMPLETE);

        if (source && target) {
                Host *from = &w->hosts[source->host], *to = &w->hosts[target->host];
                bool lost = !reaches(from, to);

                if (percent(w->events, lost ? 50 : 4) && !w->fault_free) {
                        tell(w, d, from, "goes on here, although it runs at its destination, too");
                        d->was_duplicated = true;
                        go_on(w, d, source);
                        go_on(w, d, target);
                } else if (lost || (percent(w->events, 4) && !w->fault_free)) {
                        tell(w, d, from, "goes on here, since it did not arrive");
                        go_on(w, d, source);
                        change_copy(w, d, target, COPY_NONE);
                } else {
                        uint64_t number = source->migration;

                        tell(w, d, to, "has arrived here");
                        change_copy(w, d, source, COPY_LEFT);
                        go_on(w, d, target);
                        later(w, percent(w->events, 50) ? MSEC : 100 * MSEC, on_confirmed, d, number);
                        if (percent(w->events, 60))
                                migrate(w, d, target);
                }
        } else if (source) {
                tell(w, d, &w->hosts[source->host], "goes on here, since the other host is lost");
                go_on(w, d, source);
        } else if (target) {
                bool runs = percent(w->events, 50);

                tell(w, d, &w->hosts[target->host],
                        runs ? "has arrived from a lost host" : "ends, since its source is lost");
                if (runs)
                        go_on(w, d, target);
                else
                        change_copy(w, d, target, COPY_NONE);
        }
}

static void on_copied(void *userdata, void *data) {
        const Migration *m = data;
        World *w = userdata;
        Domain *d = m->domain;
        Copy *source = find_end(d, m->number, COPY_RUNS), *target = find_end(d, m->number, COPY_WAITS);

        if (!source || !target || source->dying ||
                !reaches(&w->hosts[source->host], &w->hosts[target->host]) || percent(w->events, 10)) {
                if (source)
                        source->migration = 0;
                if (target)
                        change_copy(w, d, target, COPY_NONE);
                return;
        }
        tell(w, d, &w->hosts[source->host], "has sent all its memory");
        change_copy(w, d, source, COPY_SENT);
        change_copy(w, d, target, COPY_COMPLETE);
        if (d->disks) /* they were copied, too */
        {
                d->disks |= 1U << target->host;
                d->has_migrated = true;
        }
        later(w, percent(w->events, 50) ? MSEC : 50 * MSEC, on_finished, d, m->number);
}

static Host *any_host(World *w) {
        return &w->hosts[chance(w->events, w->n_hosts)];
}

static void migrate(World *w, Domain *d, Copy *c) {
        Host *to = any_host(w);

        for (size_t i = 0; i < COPIES_MAX; i++)
                if (d->copies[i].state && d->copies[i].host == to->number)
                        return;
        /* A real start and migration take longer than the start lock does. */
        if (w->hosts[c->host].begun[d->number].starter)
                return;
        if (!to->ready || !reaches(&w->hosts[c->host], to))
                return;
        Copy *target = begin_copy(w, d, to, COPY_WAITS, c->born_usec, false);
        if (!target)
                return;
        c->migration = target->migration = ++w->number;
        tell(w, d, to, "begins to arrive");
        later(w, percent(w->events, 50) ? 2 * MSEC : 300 * MSEC, on_copied, d, c->migration);
}

bool has_process(Domain *d, unsigned host) {
        const Copy *c = find_copy(d, host);

        return c && c->state != COPY_SAVED;
}

bool may_start(const World *w, const Domain *d, const Host *h) {
        return h->ready && h->begun[d->number].locked_until <= events_now(w->events);
}

/* The product assumes that no guest is copied to a host while that host is cut off. */
static void copy_disks(World *w, Domain *d, Host *to) {
        for (unsigned i = 0; i < w->n_hosts; i++) {
                const HostState *s = peer_of(&w->hosts[i], to);

                if (w->hosts[i].begun[d->number].starter ||
                        (s && !(s->connected && is_in_ring(&w->hosts[i], to))))
                        return;
        }
        tell(w, d, to, "gets a copy of its disks");
        d->disks |= 1U << to->number;
        peers_send_event(w, d, to);
}

void start_afresh(World *w, Domain *d, Host *h) {
        tell(w, d, h, "is started");
        d->home = h->number;
        d->was_duplicated = false;
        (void) begin_copy(w, d, h, COPY_RUNS, events_now(w->events), true);
}

static void restore(World *w, Domain *d, Copy *c) {
        Host *h = &w->hosts[c->host];
        bool single = c->single;
        uint64_t born = c->born_usec;

        tell(w, d, h, "is restored");
        if (born < d->fenced_usec)
                blame(w, d, d->fenced_usec, "a fenced guest was restored");
        change_copy(w, d, c, COPY_NONE);
        (void) begin_copy(w, d, h, COPY_RUNS, born, single);
}

static void change(World *w, Domain *d, Copy *c) {
        unsigned dice = (unsigned) chance(w->events, 10);

        if (c->dying || c->migration)
                return;
        if (c->state == COPY_SAVED && may_start(w, d, &w->hosts[c->host]))
                restore(w, d, c);
        else if (c->state != COPY_RUNS)
                return;
        else if (dice > 2 && (!d->disks || d->number % 2))
                migrate(w, d, c);
        else {
                tell(w, d, &w->hosts[c->host], dice > 0 ? "is shut down" : "is saved");
                change_copy(w, d, c, dice > 0 ? COPY_NONE : COPY_SAVED);
        }
}

/* Most of it happens to a few domains, so that much happens to each of them at once. Nobody starts a
 * domain that exists somewhere. */
void do_something(World *w) {
        Domain *d = &w->domains[chance(
                w->events, percent(w->events, 80) && w->n_domains > 8 ? 8 : w->n_domains)];
        Copy *copies[COPIES_MAX];
        size_t n = 0;
        Host *h = any_host(w);

        for (size_t i = 0; i < COPIES_MAX; i++)
                if (d->copies[i].state)
                        copies[n++] = &d->copies[i];
        if (n > 0)
                change(w, d, copies[chance(w->events, n)]);
        else if (h->ready && d->disks && !(d->disks & 1U << h->number) && percent(w->events, 5))
                copy_disks(w, d, h);
        else if (may_start(w, d, h) && (!d->disks || d->disks & 1U << h->number))
                start_afresh(w, d, h);
}

void lose_copies(World *w, const Host *h) {
        for (unsigned i = 0; i < w->n_domains; i++)
                for (size_t j = 0; j < COPIES_MAX; j++)
                        if (w->domains[i].copies[j].state >
                                        (h->has_gate && !w->old_peers ? COPY_SAVED : COPY_NONE) &&
                                w->domains[i].copies[j].host == h->number)
                                change_copy(w, &w->domains[i], &w->domains[i].copies[j], COPY_NONE);
}
