/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* race-simulator FIRST-SEED RUNS: each seed is a cluster that splits twice. Prints the first violation of each kind. */

#include "world.h"

#include <inttypes.h>
#include <stdio.h>

#define SLOW_USEC   (20 * SEC)
#define OUTAGE_USEC (400 * SEC) /* longer than any wait */
#define LEVEL_SEC   60 /* fence_kdump, which Pacemaker tries twice */
#define REJOIN_USEC (30 * SEC)

/* Consecutive seeds go through all combinations. */
static RaceSettings settings_of(uint64_t seed) {
        static const unsigned priority_delays[] = { 0, 15, 30, 60 }, random_delays[] = { 0, 30 },
                              timeouts[] = { 20, 60, 120 };

        return (RaceSettings){ .are_known = true,
                .priority_delay = priority_delays[seed % 4],
                .delay_max = random_delays[seed / 4 % 2],
                .timeout = timeouts[seed / 8 % 3],
                .max_attempts = 10 };
}

/* Short ones meet the most delays. */
static uint64_t choose_outage(Events *random) {
        if (random_percent(random, 30))
                return NEVER;
        return random_below(random, random_percent(random, 50) ? OUTAGE_USEC / 4 : OUTAGE_USEC);
}

static void choose_faults(World *w) {
        ModelNode *const end = w->nodes + w->cluster.n_nodes;
        ModelNode *lost = &w->nodes[random_below(w->random, w->cluster.n_nodes)];
        bool is_switch = random_percent(w->random, 30), returns_at_once = random_percent(w->random, 70);
        uint64_t outage_usec = choose_outage(w->random);

        for (ModelNode *node = w->nodes; node < end; node++) {
                if (TAKE(node->is_killed, false) || node->fault >= FAULT_HUNG)
                        node->has_race = false; /* it has booted */
                node->fault = is_switch
                                      ? (Fault) random_between(w->random, FAULT_OFF_BRIDGE, FAULT_NO_CARRIER)
                                      : FAULT_NONE;
                node->outage_usec = returns_at_once ? outage_usec : choose_outage(w->random);
                node->has_dead_gateway = random_percent(w->random, 15);
                node->slow_usec = random_percent(w->random, 30) ? SLOW_USEC : 0;
        }
        lost->fault = (Fault) random_between(
                w->random, is_switch ? FAULT_OFF_BRIDGE : FAULT_BLOCKED, _FAULT_MAX - 1);
        /* The wait then counts from the split, and its attempts by the timeout in the CIB. That keeps no order between two nodes that wait. */
        for (ModelNode *node = w->nodes; node < end; node++)
                node->has_full_run = (lost->fault >= FAULT_HUNG || (node == lost && !is_switch)) &&
                                     w->cluster.settings.level_delay == 0 && w->cluster.is_cib_readable &&
                                     random_percent(w->random, 10);
}

static void print_violation(const World *w, uint64_t seed, Verdict verdict) {
        static const char *const faults[_FAULT_MAX] = { "no fault", "corosync blocked", "off the bridge",
                "no carrier", "hung", "off" };
        const RaceSettings *s = &w->cluster.settings;

        printf("FAIL the race simulator: seed %" PRIu64 ": %s\n", seed, verdict_describe(verdict));
        printf("  priority-fencing-delay=%u pcmk_delay_max=%u stonith-timeout=%u%s%s%s\n", s->priority_delay,
                s->delay_max, s->timeout, w->cluster.ignores_quorum ? " no-quorum-policy=ignore" : "",
                w->cluster.has_old_pacemaker ? ", Pacemaker 2.1.5" : "",
                w->cluster.is_cib_readable ? "" : ", CIB unreadable");
        if (w->cluster.settings.level_delay > 0)
                puts("  an earlier level fails");
        for (unsigned i = 0; i < w->cluster.n_nodes; i++) {
                const ModelNode *node = &w->nodes[i];

                printf("  node %u: %s%s%s%s", i, faults[node->fault],
                        node->has_dead_gateway ? ", dead gateway" : "", node->slow_usec > 0 ? ", slow" : "",
                        node->has_full_run ? ", /run is full" : "");
                if (node->fault != FAULT_NONE && node->outage_usec != NEVER)
                        printf("; its network is back after %.1f s", (double) node->outage_usec / SEC);
                puts("");
        }
        if (w->kill.usec != NEVER)
                printf("  node %u kills node %u after %.1f s\n", w->kill.by, w->kill.target,
                        (double) (w->kill.usec - w->split_usec) / SEC);
}

static void run_seed(uint64_t seed, uint64_t counts[static _VERDICT_MAX]) {
        _cleanup_(events_freep) Events *random = events_new(seed);
        World w = { random, { .settings = settings_of(seed) }, .now_usec = 1000 * SEC };

        w.cluster.n_nodes = random_percent(random, 25) ? 3 : 2;
        w.cluster.is_cib_readable = random_percent(random, 90);
        w.cluster.ignores_quorum = w.cluster.n_nodes == 3 && random_percent(random, 50);
        w.cluster.settings.level_delay =
                w.cluster.is_cib_readable && random_percent(random, 10) ? LEVEL_SEC : 0;
        w.cluster.has_old_pacemaker = random_percent(random, 50);
        for (unsigned n = 0; n < 2; n++, w.now_usec += REJOIN_USEC) {
                choose_faults(&w);
                world_run(&w);
                Verdict verdict = world_judge(&w);

                if (counts[verdict]++ == 0 && VERDICT_IS_VIOLATION(verdict))
                        print_violation(&w, seed, verdict);
        }
}

int main(int argc, char *argv[]) {
        uint64_t counts[_VERDICT_MAX] = {}, n_violations = 0;

        if (argc != 3) {
                (void) fputs("Usage: race-simulator FIRST-SEED RUNS\n", stderr);
                return 2;
        }
        uint64_t first = strtoull(argv[1], NULL, 10), n_runs = strtoull(argv[2], NULL, 10);
        for (uint64_t seed = first; seed < first + n_runs; seed++)
                run_seed(seed, counts);
        for (Verdict verdict = 0; verdict < _VERDICT_MAX; verdict++) {
                printf("%" PRIu64 " splits: %s\n", counts[verdict], verdict_describe(verdict));
                n_violations += VERDICT_IS_VIOLATION(verdict) ? counts[verdict] : 0;
        }
        if (n_violations > 0)
                return EXIT_FAILURE;
        printf("PASS the race simulator: %" PRIu64 " seeds\n", n_runs);
        return EXIT_SUCCESS;
}
