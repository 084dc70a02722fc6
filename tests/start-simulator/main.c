/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs the rules about starts against the model of world.h, one run for each seed. */

#include "world.h"

#include <inttypes.h>
#include <stdio.h>

#define NAME "the start simulator"

typedef struct Outcome {
        bool has_failed;
        int gap;
        Violation violation;
        const char *why;
        uint64_t seed, n_events;
} Outcome;

static Outcome run(uint64_t seed, bool is_traced) {
        World w = { .is_traced = is_traced };
        uint64_t n_events = 0;

        world_init(&w, seed);
        for (; !w.is_over && events_step(w.events); n_events++) {
                note_guest(&w);
                for (unsigned i = 0; i < w.n_hosts; i++)
                        check_host(&w.hosts[i]);
        }
        events_free(w.events);
        return (Outcome){ w.has_failed, w.explaining_gap, w.violation, w.why, seed, n_events };
}

static int fail(Outcome outcome) {
        (void) run(outcome.seed, true);
        (void) printf("FAIL " NAME ": seed %" PRIu64 ": %s: %s\n", outcome.seed,
                violation_name(outcome.violation), outcome.why);
        return EXIT_FAILURE;
}

static int find_gap(const char *name) {
        for (int gap = 0; gap < _GAP_MAX; gap++)
                if (streq(name, gap_name(gap)))
                        return gap;
        return -1;
}

static int usage(void) {
        (void) fputs(
                "Usage: start-simulator SEED RUNS [shortest|GAP]\n"
                "       start-simulator self-test\n"
                "  shortest: fail with the shortest violation, not the first. GAP: with the shortest that this gap explains:\n",
                stderr);
        for (int gap = 0; gap < _GAP_MAX; gap++)
                (void) fprintf(stderr, "  %-18s %s\n", gap_name(gap), gap_text(gap));
        return EXIT_FAILURE;
}

static int report(uint64_t n_runs, uint64_t n_events, const uint64_t n_in_gap[static _GAP_MAX]) {
        for (int gap = 0; gap < _GAP_MAX; gap++)
                if (n_in_gap[gap] > gap_limit(gap, n_runs)) {
                        (void) printf("FAIL " NAME ": the gap %s has grown: %" PRIu64
                                      " violations in %" PRIu64 " runs\n",
                                gap_name(gap), n_in_gap[gap], n_runs);
                        return EXIT_FAILURE;
                }
        (void) printf("PASS " NAME ": no violations in %" PRIu64 " runs with %" PRIu64
                      " events, except in the known gaps:",
                n_runs, n_events);
        for (int gap = 0; gap < _GAP_MAX; gap++)
                (void) printf(" %s=%" PRIu64, gap_name(gap), n_in_gap[gap]);
        (void) putchar('\n');
        return EXIT_SUCCESS;
}

int main(int argc, char *argv[]) {
        uint64_t n_events = 0, n_in_gap[_GAP_MAX] = {};
        int wanted_gap = argc == 4 ? find_gap(argv[3]) : -1;
        Outcome shortest = {};

        if (argc == 2 && streq(argv[1], "self-test"))
                return self_test() ? EXIT_SUCCESS : EXIT_FAILURE;
        if (argc != 3 && (argc != 4 || (wanted_gap < 0 && !streq(argv[3], "shortest"))))
                return usage();
        uint64_t seed = strtoull(argv[1], NULL, 10), n_runs = strtoull(argv[2], NULL, 10);
        for (uint64_t i = 0; i < n_runs; i++) {
                const Outcome outcome = run(seed + i, false);

                n_events += outcome.n_events;
                if (outcome.gap >= 0)
                        n_in_gap[outcome.gap]++;
                if (!outcome.has_failed || outcome.gap != wanted_gap)
                        continue;
                if (argc == 3)
                        return fail(outcome);
                if (!shortest.has_failed || outcome.n_events < shortest.n_events)
                        shortest = outcome;
        }
        if (shortest.has_failed)
                return fail(shortest);
        return report(n_runs, n_events, n_in_gap);
}
