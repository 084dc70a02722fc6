/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "world.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { TRACE_SIZE = 1 << 16 };

typedef struct Line {
        uint64_t usec;
        const Domain *domain;
        unsigned host;
        const char *what;
} Line;

struct EventTrace {
        Line lines[TRACE_SIZE];
        size_t n;
};

static void name_domain(Domain *d) {
        for (unsigned i = 0; i < VARIANTS; i++) {
                (void) snprintf(d->uuids[i], sizeof(d->uuids[i]), "%02x%u00000-0000-4000-8000-000000000000",
                        (uint8_t) d->number, i);
                (void) snprintf(d->names[i], sizeof(d->names[i]), "vm%u%c", d->number, 'a' + i);
        }
}

Domain *domain_of_uuid(const World *w, const char *uuid) {
        return &w->domains[strtoul((char[]){ uuid[0], uuid[1], '\0' }, NULL, 16)];
}

World *world_new(uint64_t seed, unsigned n_hosts, unsigned n_domains, WorldKind kind) {
        World *w = xzalloc(sizeof(*w));

        *w = (World){ .events = events_new(seed),
                .n_hosts = n_hosts,
                .n_domains = n_domains,
                .domains = xzalloc(n_domains * sizeof(Domain)),
                .trace = xzalloc(sizeof(EventTrace)),
                .requests = requests_new(),
                .probes = probes_new(),
                .fault_free = kind == WORLD_FAULT_FREE,
                .administered = kind == WORLD_ADMINISTERED };
        w->wait_for_all = random_percent(w->events, 50);
        w->has_pacemaker = random_percent(w->events, 70);
        if (w->administered && n_hosts > 2 && random_percent(w->events, 40))
                w->voter = &w->hosts[n_hosts - 1];
        for (unsigned i = 0; i < n_domains; i++) {
                unsigned home = (unsigned) random_below(w->events, n_hosts > 2 ? n_hosts - 1 : n_hosts);

                w->domains[i] = (Domain){
                        .number = i, .home = home, .disks = random_percent(w->events, 30) ? 1U << home : 0
                };
                w->domains[i].is_left_alone = !w->administered && i % 8 == 5;
                name_domain(&w->domains[i]);
        }
        for (unsigned i = 0; i < n_hosts; i++) {
                Host *h = &w->hosts[i];

                *h = (Host){ .number = i,
                        .intents = xzalloc(n_domains * sizeof(IntentRecord)),
                        .stored = xzalloc(n_domains * sizeof(Stored)),
                        .machine = ++w->number };
                h->joined = h->configured =
                        w->voter || i < 2 || i + 1 < n_hosts || random_percent(w->events, 70);
                h->has_gate = random_percent(w->events, 90);
                h->has_power_agent = random_percent(w->events, 60);
        }
        set_up_groups(w);
        for (unsigned i = 0; i < n_hosts; i++)
                backends_open(w, &w->hosts[i]);
        for (unsigned i = 0; i < n_hosts; i++)
                host_boot(w, &w->hosts[i]);
        return w;
}

World *world_free(World *w) {
        requests_end(w);
        for (unsigned i = 0; i < w->n_hosts; i++)
                for (unsigned k = 0; k < w->n_domains; k++)
                        drop_restart(&w->domains[k], &w->hosts[i]);
        events_free(w->events);
        for (unsigned i = 0; i < w->n_hosts; i++) {
                backends_close(&w->hosts[i]);
                free(w->hosts[i].intents);
                free(w->hosts[i].stored);
                store_erase(&w->hosts[i]);
                policy_unref(w->hosts[i].policy);
        }
        free(w->domains);
        free(w->trace);
        free(w->requests);
        free(w->probes);
        free(w);
        return NULL;
}

uint64_t local_clock(const World *w, const Host *h) {
        return events_now(w->events) + (uint64_t) h->offset;
}

bool reaches(const Host *a, const Host *b) {
        return a->powered && b->powered && a->partition == b->partition;
}

void trace_add(World *w, const Domain *d, const Host *h, const char *what) {
        w->trace->lines[w->trace->n++ % TRACE_SIZE] = (Line){ events_now(w->events), d, h->number, what };
}

size_t trace_dump(const World *w, const Domain *d, uint64_t since_usec, bool print) {
        size_t n = 0;

        for (size_t i = w->trace->n > TRACE_SIZE ? w->trace->n - TRACE_SIZE : 0; i < w->trace->n; i++) {
                const Line *l = &w->trace->lines[i % TRACE_SIZE];

                if (l->usec < since_usec || (l->domain && l->domain != d))
                        continue;
                n++;
                if (print)
                        (void) printf("%8" PRIu64 ".%03" PRIu64 " ms  h%u  %s\n", l->usec / MSEC,
                                l->usec % MSEC, l->host, l->what);
        }
        return n;
}

Instance *find_instance(Domain *d, unsigned host) {
        for (size_t i = 0; i < INSTANCES_MAX; i++)
                if (d->instances[i].state && d->instances[i].host == host)
                        return &d->instances[i];
        return NULL;
}

Instance *find_migration_end(Domain *d, uint64_t migration, InstanceState state) {
        for (size_t i = 0; i < INSTANCES_MAX; i++)
                if (d->instances[i].state == state && d->instances[i].migration == migration)
                        return &d->instances[i];
        return NULL;
}

static bool is_alive(const Instance *c) {
        return c->state == INSTANCE_RUNNING || c->state == INSTANCE_RECEIVED || c->state == INSTANCE_SENT;
}

bool is_defined(const Domain *d, unsigned host) {
        return d->home == host || d->disks & 1U << host || d->definitions[host].kept ||
               find_instance((Domain *) d, host);
}

PolicyDomain describe(const Domain *d, const Definition *definition) {
        return (PolicyDomain){ d->names[definition->name], d->uuids[definition->uuid],
                definition->labelled ? LABEL : "" };
}

const Definition *running_definition(const Domain *d) {
        for (size_t i = 0; i < INSTANCES_MAX; i++)
                if (is_alive(&d->instances[i]))
                        return &d->definitions[d->instances[i].host];
        return d->left_from ? &d->definitions[d->left_from->number] : NULL;
}

void update_lives(World *w, Domain *d) {
        bool lives = d->left_from;

        for (size_t i = 0; i < INSTANCES_MAX; i++)
                lives = lives || is_alive(&d->instances[i]);
        if (lives && !d->lives)
                d->lives_since = events_now(w->events);
        d->lives = lives;
}

void set_instance_state(World *w, Domain *d, Instance *c, InstanceState state) {
        const Host *h = &w->hosts[c->host];

        c->state = state;
        c->saved_usec = events_now(w->events);
        if (state == INSTANCE_NONE)
                *c = (Instance){};
        update_lives(w, d);
        peers_send_event(w, d, h);
}

Instance *add_instance(World *w, Domain *d, Host *h, InstanceState state, uint64_t born_usec, bool single) {
        IntentRecord *b = &h->intents[d->number];

        for (size_t i = 0; i < INSTANCES_MAX; i++)
                if (!d->instances[i].state) {
                        b->n++;
                        h->stored[d->number].has_departed = false;
                        h->stored[d->number].was_defined = true;
                        drop_restart(d, h);
                        d->instances[i] = (Instance){ .host = h->number,
                                .born_usec = born_usec,
                                .arrived = state == INSTANCE_INCOMING,
                                .single = single };
                        set_instance_state(w, d, &d->instances[i], state);
                        return &d->instances[i];
                }
        return NULL;
}
