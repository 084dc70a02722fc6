/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Random guest events: start, shutdown, save, restore, migration, copying of disks, and requests. */

#include "world.h"

typedef struct Migration {
        Domain *domain;
        uint64_t number;
} Migration;

/* Schedules the handler after a random delay. */
static void later(World *w, uint64_t max_usec, EventHandler handler, Domain *d, uint64_t number) {
        Migration *m = xzalloc(sizeof(*m));

        *m = (Migration){ d, number };
        events_add(w->events, random_between(w->events, 0, max_usec), handler, w, m);
}

static void on_confirmed(void *userdata, void *data) {
        const Migration *m = data;
        Instance *source = find_migration_end(m->domain, m->number, INSTANCE_MIGRATED);

        if (!source)
                return;
        Host *h = &((World *) userdata)->hosts[source->host];
        set_instance_state(userdata, m->domain, source, INSTANCE_NONE);
        h->stored[m->domain->number].has_departed = true;
        peers_update(userdata, h);
}

static void on_stopped_outside(void *userdata, void *data) {
        Domain *d = ((const Migration *) data)->domain;

        trace_add(userdata, d, d->left_from, "stops outside the cluster");
        d->left_from = NULL;
        update_lives(userdata, d);
}

/* The product takes a peer that is last known to run the guest for its destination. */
static bool may_leave(const World *w, const Domain *d, const Host *h) {
        for (const Instance *c = d->instances; c < d->instances + INSTANCES_MAX; c++)
                if (c->state && c->host != h->number)
                        return false;
        for (const Host *peer = w->hosts; peer < w->hosts + w->n_hosts; peer++)
                if (peer->intents[d->number].starter || restart_is_held(d, peer) ||
                        (peer != h && inventory_count(&h->inventory, peer->number + 1, d->uuids[0],
                                              DOMAIN_RUNNING) > 0))
                        return false;
        return !w->administered && !d->disks && h->configured;
}

static void migrate_outside(World *w, Domain *d, Instance *c) {
        Host *h = &w->hosts[c->host];

        trace_add(w, d, h, "migrates to a host outside the cluster");
        d->left_from = h;
        set_instance_state(w, d, c, INSTANCE_NONE);
        h->stored[d->number].has_departed = true;
        peers_update(w, h);
        later(w, 3 * SEC, on_stopped_outside, d, 0);
}

static void migrate(World *w, Domain *d, Instance *c);

static void resume(World *w, Domain *d, Instance *c) {
        c->migration = 0;
        c->single = false;
        set_instance_state(w, d, c, INSTANCE_RUNNING);
}

/* The migration's client resumes the target, then stops the source. */
static void on_finished(void *userdata, void *data) {
        const Migration *m = data;
        World *w = userdata;
        Domain *d = m->domain;
        Instance *source = find_migration_end(d, m->number, INSTANCE_SENT),
                 *target = find_migration_end(d, m->number, INSTANCE_RECEIVED);

        if (source && target) {
                Host *from = &w->hosts[source->host], *to = &w->hosts[target->host];
                bool lost = !reaches(from, to);

                if (random_percent(w->events, lost ? 50 : 4) && !w->fault_free) {
                        trace_add(w, d, from, "resumes here, but also runs on the destination");
                        d->was_duplicated = true;
                        resume(w, d, source);
                        resume(w, d, target);
                } else if (lost || (random_percent(w->events, 4) && !w->fault_free)) {
                        trace_add(w, d, from, "resumes here after a failed migration");
                        resume(w, d, source);
                        set_instance_state(w, d, target, INSTANCE_NONE);
                } else {
                        uint64_t number = source->migration;

                        trace_add(w, d, to, "has migrated here");
                        set_instance_state(w, d, source, INSTANCE_MIGRATED);
                        resume(w, d, target);
                        later(w, random_percent(w->events, 50) ? MSEC : 100 * MSEC, on_confirmed, d, number);
                        if (random_percent(w->events, 60))
                                migrate(w, d, target);
                }
        } else if (source) {
                trace_add(w, d, &w->hosts[source->host], "resumes here after losing the destination");
                resume(w, d, source);
        } else if (target) {
                bool runs = random_percent(w->events, 50);

                trace_add(w, d, &w->hosts[target->host],
                        runs ? "has migrated from a lost host" : "stops after losing the source");
                if (runs)
                        resume(w, d, target);
                else
                        set_instance_state(w, d, target, INSTANCE_NONE);
        }
}

static void on_copied(void *userdata, void *data) {
        const Migration *m = data;
        World *w = userdata;
        Domain *d = m->domain;
        Instance *source = find_migration_end(d, m->number, INSTANCE_RUNNING),
                 *target = find_migration_end(d, m->number, INSTANCE_INCOMING);

        if (!source || !target || source->dying ||
                !reaches(&w->hosts[source->host], &w->hosts[target->host]) ||
                random_percent(w->events, 10)) {
                if (source)
                        source->migration = 0;
                if (target)
                        set_instance_state(w, d, target, INSTANCE_NONE);
                return;
        }
        trace_add(w, d, &w->hosts[source->host], "has sent all its memory");
        set_instance_state(w, d, source, INSTANCE_SENT);
        set_instance_state(w, d, target, INSTANCE_RECEIVED);
        if (d->disks) /* the disks migrate too */
        {
                d->disks |= 1U << target->host;
                d->has_migrated = true;
        }
        later(w, random_percent(w->events, 50) ? MSEC : 50 * MSEC, on_finished, d, m->number);
}

static void migrate(World *w, Domain *d, Instance *c) {
        Host *to = any_host(w);

        for (size_t i = 0; i < INSTANCES_MAX; i++)
                if (d->instances[i].state && d->instances[i].host == to->number)
                        return;
        /* A real start and migration take longer than the start lock does. */
        if (w->hosts[c->host].intents[d->number].starter)
                return;
        const Definition *definition = &d->definitions[c->host];
        if (!reaches(&w->hosts[c->host], to) || !gate_admits(w, to, d, definition))
                return;
        if (definition->uuid != d->definitions[to->number].uuid ||
                definition->name != d->definitions[to->number].name) {
                if (is_defined(d, to->number)) /* libvirt refuses the conflict */
                        return;
                d->definitions[to->number] = *definition;
                d->definitions[to->number].since_usec = events_now(w->events);
        }
        d->definitions[to->number].labelled = definition->labelled;
        Instance *target = add_instance(w, d, to, INSTANCE_INCOMING, c->born_usec, false);
        if (!target)
                return;
        c->migration = target->migration = ++w->number;
        trace_add(w, d, to, "begins an incoming migration");
        later(w, random_percent(w->events, 50) ? 2 * MSEC : 300 * MSEC, on_copied, d, c->migration);
}

bool has_process(Domain *d, unsigned host) {
        const Instance *c = find_instance(d, host);

        return c && c->state != INSTANCE_SAVED;
}

bool may_start(World *w, const Domain *d, const Host *h) {
        return gate_admits(w, h, d, &d->definitions[h->number]) &&
               !(restart_is_held(d, h) && h->intents[d->number].starter) &&
               !lock_is_held(&h->intents[d->number].lock, events_now(w->events));
}

/* The product assumes that no guest is copied to a host while that host is cut off. */
static void copy_disks(World *w, Domain *d, Host *to) {
        for (unsigned i = 0; i < w->n_hosts; i++) {
                const HostState *s = peer_of(&w->hosts[i], to);

                if (w->hosts[i].intents[d->number].starter ||
                        (s && !(s->connected && is_in_ring(&w->hosts[i], to))))
                        return;
        }
        trace_add(w, d, to, "gets a copy of its disks");
        d->disks |= 1U << to->number;
        peers_send_event(w, d, to);
}

void cold_start(World *w, Domain *d, Host *h) {
        trace_add(w, d, h, "is started");
        w->hosts[d->home].stored[d->number].was_defined = true;
        d->home = h->number;
        d->was_duplicated = false;
        (void) add_instance(w, d, h, INSTANCE_RUNNING, events_now(w->events), true);
}

static void restore(World *w, Domain *d, Instance *c) {
        Host *h = &w->hosts[c->host];
        bool single = c->single;
        uint64_t born = c->born_usec, fenced_usec = d->fenced_usec[d->definitions[c->host].uuid];

        ImageState state = image_state_of(h, d, c);
        if (state == IMAGE_OUTDATED)
                set_image_aside(w, d, c);
        else if (state == IMAGE_IN_DOUBT && random_percent(w->events, 10)) {
                trace_add(w, d, h, "has its image set aside by the operator");
                set_instance_state(w, d, c, INSTANCE_NONE);
        }
        if (state != IMAGE_CURRENT)
                return;
        trace_add(w, d, h, "is restored");
        /* The record of the fence is lost, and the gate holds back no domain that has left its groups. See "Old memory" in fence-virt(7). */
        if (c->saved_usec <= h->lost_usec && !gate_holds(h, d, &d->definitions[h->number]) &&
                born < fenced_usec)
                born = events_now(w->events);
        if (born < fenced_usec)
                report_violation(w, d, fenced_usec, "a fenced guest was restored");
        set_instance_state(w, d, c, INSTANCE_NONE);
        (void) add_instance(w, d, h, INSTANCE_RUNNING, born, single);
}

/* True if the guest was started anew since this image was saved, and still runs. */
static bool is_superseded(const Domain *d, const Instance *image) {
        for (const Instance *c = d->instances; c < d->instances + INSTANCES_MAX; c++)
                if (c->state > INSTANCE_SAVED && c->born_usec != image->born_usec)
                        return true;
        return false;
}

/* A start beside an image that a cut-off host has in secret would be a second instance on that host, once it is restored. */
static bool is_image_known(const World *w, const Domain *d, const Instance *image) {
        const char *uuid = d->uuids[d->definitions[image->host].uuid];

        for (unsigned i = 0; i < w->n_hosts; i++)
                if (i != image->host &&
                        inventory_count(&w->hosts[i].inventory, image->host + 1, uuid, DOMAIN_SAVED) == 0)
                        return false;
        return true;
}

static bool may_start_beside(World *w, const Domain *d, const Host *h, const Instance *image) {
        return w->administered && !d->disks && image->state == INSTANCE_SAVED && image->host != h->number &&
               is_image_known(w, d, image) && may_start(w, d, h);
}

static void change(World *w, Domain *d, Instance *c) {
        unsigned roll = (unsigned) random_below(w->events, 10);

        if (c->dying || c->migration)
                return;
        /* A false "off" shows only if the guest outlasts the request. */
        if (c->state == INSTANCE_RUNNING && find_relying_host(w, &w->hosts[c->host]) &&
                random_percent(w->events, 97))
                return;
        if (c->state == INSTANCE_SAVED && !is_superseded(d, c) && may_start(w, d, &w->hosts[c->host]))
                restore(w, d, c);
        else if (c->state != INSTANCE_RUNNING)
                return;
        else if (roll == 9 && random_percent(w->events, 20) && may_leave(w, d, &w->hosts[c->host]))
                migrate_outside(w, d, c);
        else if (roll > 2 && (!d->disks || d->number % 2))
                migrate(w, d, c);
        else {
                trace_add(w, d, &w->hosts[c->host], roll > 0 ? "is shut down" : "is saved");
                set_instance_state(w, d, c, roll > 0 ? INSTANCE_NONE : INSTANCE_SAVED);
        }
}

/* Concentrates on a few domains so that events on each overlap. */
static Domain *any_domain(World *w) {
        return &w->domains[random_below(
                w->events, random_percent(w->events, 80) && w->n_domains > 8 ? 8 : w->n_domains)];
}

/* In a world that is administered, most requests are about guests on a host that counts as down. */
void inject_request(World *w) {
        Domain *d = any_domain(w);

        for (const Host *h = w->hosts; w->administered && h < w->hosts + w->n_hosts; h++)
                for (unsigned i = 0; h->powered && h != w->voter && i < w->n_hosts; i++)
                        if (h->links[i].was_down)
                                check_coverage(w, h, &w->hosts[i]);
        for (const Instance *c = d->instances; w->administered && c < d->instances + INSTANCES_MAX; c++) {
                Host *relying = c->state ? find_relying_host(w, &w->hosts[c->host]) : NULL;

                if (relying && random_percent(w->events, 50))
                        request_begin(w, relying, d, &d->definitions[c->host], 2 * SEC);
        }
        if (w->administered && random_percent(w->events, 80))
                return;
        uint64_t timeout_usec = random_between(w->events, 10 * MSEC,
                random_percent(w->events, 50) ? 500 * MSEC
                : w->administered             ? 3 * SEC
                                              : 20 * SEC);
        Host *h = any_host(w);
        request_begin(w, h, d, &d->definitions[any_host(w)->number], timeout_usec);
}

static bool waits_for_restart(const World *w, const Domain *d) {
        for (const Host *h = w->hosts; !d->lives && h < w->hosts + w->n_hosts; h++)
                if (restart_is_held(d, h))
                        return true;
        return false;
}

/* Never starts a domain that runs anywhere. */
void inject_guest_event(World *w) {
        Domain *d = any_domain(w);
        Instance *instances[INSTANCES_MAX];
        size_t n = 0;
        Host *h = interesting_host(w);

        if (d->left_from || (waits_for_restart(w, d) && random_percent(w->events, 98)))
                return;
        for (size_t i = 0; i < INSTANCES_MAX; i++)
                if (d->instances[i].state)
                        instances[n++] = &d->instances[i];
        if (n == 1 && may_start_beside(w, d, h, instances[0]) &&
                random_percent(w->events, w->hosts[instances[0]->host].ready ? 30 : 1))
                cold_start(w, d, h);
        else if (n > 0)
                change(w, d, instances[random_below(w->events, n)]);
        else if (h->ready && h != w->voter && d->disks && !(d->disks & 1U << h->number) &&
                 random_percent(w->events, 5))
                copy_disks(w, d, h);
        else if (may_start(w, d, h) && (!d->disks || d->disks & 1U << h->number))
                cold_start(w, d, h);
}

static bool may_save(World *w, const Instance *c) {
        return c->state == INSTANCE_RUNNING && !c->dying && !c->migration && random_percent(w->events, 70);
}

void stop_held_domains(World *w, const Host *h) {
        for (Domain *d = w->domains; d < w->domains + w->n_domains; d++)
                if (has_process(d, h->number) && gate_holds(h, d, &d->definitions[h->number]))
                        set_instance_state(w, d, find_instance(d, h->number),
                                may_save(w, find_instance(d, h->number)) ? INSTANCE_SAVED : INSTANCE_NONE);
}

void drop_instances(World *w, const Host *h) {
        for (unsigned i = 0; i < w->n_domains; i++)
                for (size_t j = 0; j < INSTANCES_MAX; j++)
                        if (w->domains[i].instances[j].state >
                                        (gate_is_enforced(h) ? INSTANCE_SAVED : INSTANCE_NONE) &&
                                w->domains[i].instances[j].host == h->number)
                                set_instance_state(
                                        w, &w->domains[i], &w->domains[i].instances[j], INSTANCE_NONE);
}
