/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Makes a site for each seed, and runs it. */

#include "identity.h"

#include <inttypes.h>

enum { CLUSTER_EVENTS = 1000 };

typedef struct Source {
        void (*generate)(GuestCluster *c);
        uint64_t max_usec; /* longest interval between two calls */
} Source;

static const Source sources[] = {
        { change_guest, 10 * SEC },
        { change_host, 60 * SEC },
        { err_or_cure, 60 * SEC },
        { send_monitor, 20 * SEC },
        { send_fence, 20 * SEC },
};

uint64_t cluster_now(const GuestCluster *c) {
        return 1000000 * SEC + events_now(c->events);
}

void cluster_trace(GuestCluster *c, const Server *server, const char *what, const char *subject) {
        c->trace[c->n_lines++ % CLUSTER_TRACE_SIZE] =
                (ClusterLine){ events_now(c->events), what, subject, server };
}

static void on_source(void *userdata, void *data);

static void schedule(GuestCluster *c, const Source *source) {
        Source *next = xzalloc(sizeof(*next));

        *next = *source;
        events_add(c->events, random_between(c->events, 1, source->max_usec), on_source, c, next);
}

static void on_source(void *userdata, void *data) {
        const Source *source = data;

        source->generate(userdata);
        schedule(userdata, source);
}

static Vm *add_vm(GuestCluster *c, const char *prefix, unsigned suffix) {
        Vm *vm = &c->vms[c->n_vms];

        *vm = (Vm){ c->n_vms, { .macs = { { { 0x52, 0x54, 0, 0, 0, (uint8_t) c->n_vms } } } } };
        (void) snprintf(vm->record.name, sizeof(vm->record.name), "%s%u", prefix, suffix);
        (void) snprintf(
                vm->record.uuid, sizeof(vm->record.uuid), "%08x-0000-4000-8000-000000000000", c->n_vms++);
        return vm;
}

static void add_member(GuestCluster *c) {
        Member *m = &c->members[c->n_members];

        m->number = c->n_members++;
        (void) snprintf(m->name, sizeof(m->name), "node%u", m->number);
        m->vm = m->paired = add_vm(c, "web", m->number);
        m->spare = add_vm(c, "clone", m->number);
        if (random_percent(c->events, 30))
                m->spare->record.macs[0] = m->vm->record.macs[0];
        m->vm->server = any_server(c);
        m->runs = true;
}

static GuestCluster *cluster_new(uint64_t seed, uint64_t *tallies) {
        GuestCluster *c = xzalloc(sizeof(*c));
        Events *e = c->events = events_new(seed);

        c->tallies = tallies;
        c->n_servers = random_percent(e, 50) ? 1 : (unsigned) random_between(e, 2, SERVERS_MAX);
        c->lan = random_percent(e, 40) ? LAN_BRIDGED : (Lan) random_below(e, N_LANS);
        c->by_names = random_percent(e, 70);
        c->has_reports = c->by_names || random_percent(e, 70);
        c->has_channels = random_percent(e, 50);
        c->is_careful = random_percent(e, 20);
        for (unsigned i = 0; i < c->n_servers; i++)
                c->servers[i] = (Server){ .number = i, .powered = true };
        for (uint64_t n = random_between(e, 2, MEMBERS_MAX); n > 0; n--)
                add_member(c);
        c->router = add_vm(c, "router", 0);
        c->router->server = c->servers;
        c->router->record.macs[1].ether_addr_octet[0] = 2;
        add_vm(c, "db", 0)->server = c->servers;
        cluster_configure(c);
        for (size_t i = 0; i < ELEMENTSOF(sources); i++)
                schedule(c, &sources[i]);
        return c;
}

static GuestCluster *cluster_free(GuestCluster *c) {
        FOR_EACH_SERVER(s, c) {
                sightings_done(&s->sightings);
                free(s->stored);
        }
        sightings_done(&c->monitor.found);
        policy_unref(c->policy);
        events_free(c->events);
        free(c);
        return NULL;
}
DEFINE_CLEANUP(GuestCluster *, cluster_free)

static void print_trace(const GuestCluster *c) {
        (void) printf("%u hosts, network %d, node names %d, channels %d, reports %d\n", c->n_servers,
                (int) c->lan, c->by_names, c->has_channels, c->has_reports);
        for (size_t i = c->n_lines > CLUSTER_TRACE_SIZE ? c->n_lines - CLUSTER_TRACE_SIZE : 0;
                i < c->n_lines; i++) {
                const ClusterLine *l = &c->trace[i % CLUSTER_TRACE_SIZE];

                (void) printf("%8" PRIu64 ".%03" PRIu64 " s  h%c  %s %s\n", l->usec / SEC,
                        l->usec % SEC / MSEC, l->server ? (int) ('0' + l->server->number) : '-', l->what,
                        l->subject);
        }
}

/* Returns false if something has never happened. */
static bool print_tallies(const uint64_t *tallies) {
        static const char *const names[N_TALLIES] = { "monitors", "failed", "overtaken by a change",
                "right fences", "of those after a cure", "refused for exchanged names", "for a clone",
                "for an old copy", "seen by the bridge", "wrong fences without evidence" };
        bool is_complete = true;

        for (size_t i = 0; i < N_TALLIES; i++) {
                (void) printf("%s %s %" PRIu64, i == 0 ? "Identity:" : ",", names[i], tallies[i]);
                is_complete = is_complete && tallies[i] > 0;
        }
        (void) putchar('\n');
        return is_complete;
}

bool simulate_clusters(uint64_t seed, uint64_t n_events) {
        uint64_t tallies[N_TALLIES] = {}, done = 0;

        for (; done < n_events; seed++) {
                _cleanup_(cluster_freep) GuestCluster *c = cluster_new(seed, tallies);

                for (unsigned n = 0; n < CLUSTER_EVENTS && !c->violation && events_step(c->events); n++)
                        done++;
                if (c->violation) {
                        (void) printf("FAIL the identity simulator with seed %" PRIu64 ": %s\n", seed,
                                c->violation);
                        print_trace(c);
                        return false;
                }
        }
        if (!print_tallies(tallies)) {
                (void) puts("FAIL the identity simulator: a count above is 0. Run more events");
                return false;
        }
        (void) printf("PASS the identity simulator: no violations in %" PRIu64 " events\n", done);
        return true;
}
