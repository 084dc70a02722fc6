/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* simulator SEED EVENTS [guests|power|identity]: simulates one world with guests per seed, starting at SEED, until EVENTS events have run, and then
 * sites with power devices for half as many; for a quarter in a long run. Sites with mistaken nodes come last.
 * After a violation, prints a trace; otherwise, statistics. */

#include "identity.h"
#include "power.h"
#include "world.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { WORLD_EVENTS = 50000, SMALL_WORLDS = 100, SMALL_WORLD_EVENTS = 20000 };
/* A quarter of such a run would not reach every case at the sites with power devices. */
enum { SHORT_RUN_EVENTS = 20000000 };
/* The sites with mistaken nodes get one in so many events. */
enum { IDENTITY_SHARE = 20 };

/* Longer than an absence from the cluster and two slow starts. In larger worlds, the reports of that time would crowd out the faults. */
#define SETTLE_USEC (130 * SEC)
enum { SETTLED_HOSTS_MAX = 4 };

typedef struct Generator {
        void (*generate)(World *w);
        uint64_t max_usec; /* longest interval between two calls */
        bool is_fault;
        bool never_ends;
} Generator;

static const Generator generators[] = {
        { inject_guest_event, 20 * MSEC, false },
        { inject_request, 60 * MSEC, false },
        { inject_restart_event, 200 * MSEC, true },
        { fence_hosts, 200 * MSEC, true },
        { poll_pacemaker, 100 * MSEC, false, true },
        { peers_heartbeat, 200 * MSEC, false, true },
        { operate_site, 500 * MSEC, true },
        { administer, 200 * MSEC, true },
        { inject_host_fault, 3 * SEC, true },
};

static void on_generate(void *userdata, void *data) {
        const Generator *r = data;
        World *w = userdata;

        if (w->is_settling && !r->never_ends)
                return;
        Generator *next = xzalloc(sizeof(*next));
        *next = *r;
        r->generate(w);
        events_add(w->events, random_between(w->events, 0, r->max_usec), on_generate, w, next);
}

/* Ends all faults. Returns the number of events run. */
static uint64_t settle(World *w) {
        uint64_t end_usec = events_now(w->events) + SETTLE_USEC, n = 0;

        w->is_settling = true;
        heal(w);
        while (!w->violation && events_now(w->events) < end_usec && events_step(w->events))
                n++;
        check_progress(w);
        return n;
}

/* Runs until the event limit or the first violation. Returns the number of events run. */
static uint64_t simulate(World *w, uint64_t n_events) {
        uint64_t n = 0;

        for (size_t i = 0; i < ELEMENTSOF(generators); i++) {
                Generator *r = xzalloc(sizeof(*r));

                *r = generators[i];
                if (w->fault_free && r->is_fault)
                        free(r);
                else
                        events_add(w->events, SEC, on_generate, w, r);
        }
        while (n < n_events && !w->violation && events_step(w->events))
                n++;
        return w->violation || w->administered || w->n_hosts > SETTLED_HOSTS_MAX ? n : n + settle(w);
}

static size_t violation_trace(const World *w, bool print) {
        return trace_dump(w, w->victim, w->since_usec > SEC ? w->since_usec - SEC : 0, print);
}

/* Most violations also occur with a single domain, where the trace is shorter. */
static void print_shortest_trace(World *w) {
        for (uint64_t seed = 1; seed <= SMALL_WORLDS; seed++) {
                World *small = world_new(seed, 3, 1, w->administered ? WORLD_ADMINISTERED : WORLD_FAULTY);

                (void) simulate(small, SMALL_WORLD_EVENTS);
                if (small->violation && violation_trace(small, false) < violation_trace(w, false)) {
                        World *longer = w;

                        w = small;
                        small = longer;
                }
                world_free(small);
        }
        (void) printf("%s. Request received at %" PRIu64 " ms:\n", w->violation, w->since_usec / MSEC);
        (void) violation_trace(w, true);
        world_free(w);
}

static World *world_of_seed(uint64_t seed) {
        uint64_t n_hosts = 2 + (seed % 3 == 2 ? seed / 3 % (WORLD_HOSTS_MAX - 1) : seed % 3);

        if (seed % 5 < 2)
                return world_new(seed, 2 + (unsigned) (seed % 3), 4, WORLD_ADMINISTERED);
        return world_new(seed, (unsigned) n_hosts, seed % 2 ? 100 : 4,
                seed % 8 == 0 ? WORLD_FAULT_FREE : WORLD_FAULTY);
}

static bool simulate_worlds(uint64_t seed, uint64_t n_events) {
        uint64_t counts[_COUNT_MAX] = {}, done = 0, n;

        for (; done < n_events; done += n, seed++) {
                World *w = world_of_seed(seed);

                n = simulate(w, WORLD_EVENTS);

                for (size_t i = 0; i < _COUNT_MAX; i++)
                        counts[i] += w->counts[i];
                if (w->violation) {
                        (void) printf("FAIL the simulator with seed %" PRIu64 ": %s\n", seed, w->violation);
                        (void) fflush(stdout);
                        print_shortest_trace(w);
                        return false;
                }
                world_free(w);
        }
        (void) printf("%" PRIu64 " requests: on %" PRIu64 ", off %" PRIu64 " (after a kill %" PRIu64
                      ", by its disks %" PRIu64 ", by absence %" PRIu64 ", with a host down %" PRIu64
                      "), started %" PRIu64 ", held and started %" PRIu64 ", spared %" PRIu64
                      ", given up %" PRIu64 ", lost %" PRIu64 "\n",
                counts[COUNT_REQUESTS], counts[COUNT_ON], counts[COUNT_OFF], counts[COUNT_OFF_AFTER_KILL],
                counts[COUNT_OFF_BY_DISKS], counts[COUNT_OFF_BY_ABSENCE], counts[COUNT_OFF_WITH_HOST_STATE],
                counts[COUNT_STARTED], counts[COUNT_HELD_STARTED], counts[COUNT_SPARED],
                counts[COUNT_GIVEN_UP], counts[COUNT_LOST]);
        (void) printf("PASS the simulator: no violations in %" PRIu64 " events\n", done);
        return true;
}

static bool wants(int argc, char *argv[], const char *part) {
        return argc == 3 || (argc == 4 && strcmp(argv[3], part) == 0);
}

int main(int argc, char *argv[]) {
        bool guests = wants(argc, argv, "guests"), power = wants(argc, argv, "power"),
             identity = wants(argc, argv, "identity");

        if (!guests && !power && !identity) {
                (void) fputs("Usage: simulator SEED EVENTS [guests|power|identity]\n", stderr);
                return EXIT_FAILURE;
        }
        uint64_t seed = strtoull(argv[1], NULL, 10), n_events = strtoull(argv[2], NULL, 10);
        if (guests && !simulate_worlds(seed, n_events))
                return EXIT_FAILURE;
        uint64_t n_power_events = n_events / (n_events > SHORT_RUN_EVENTS ? 4 : 2);
        if (power && !simulate_power_sites(seed, n_power_events))
                return EXIT_FAILURE;
        return identity && !simulate_clusters(seed, n_events / IDENTITY_SHARE) ? EXIT_FAILURE : EXIT_SUCCESS;
}
