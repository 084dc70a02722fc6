/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs the rules of src/fenced-worker/rules against the model of world.h. */

#include "world.h"

#include <inttypes.h>

static bool is_valid(const Scenario *scenario) {
        return !scenario->is_transient || scenario->beginning != BEGINNING_SAVED;
}

static bool search_beginnings(Scenario scenario, Coverage *coverage, uint64_t *n_states) {
        for (scenario.beginning = 0; scenario.beginning < _BEGINNING_MAX; scenario.beginning++)
                if (is_valid(&scenario) && !search_all(&scenario, coverage, n_states))
                        return false;
        return true;
}

/* The small scenarios come first, since they find most violations in a moment. */
static bool search_scenarios(Coverage *coverage) {
        static const Scenario scenarios[] = {
                { { PROOF_BY_PIDFD }, .n_operations = 1, .n_requests = 1, .has_early_events = true },
                { { PROOF_BY_PIDFD }, .n_operations = 1, .n_requests = 1, .is_transient = true },
                { { PROOF_BY_PIDFD, .has_peers = true, .has_one_connection = true }, .n_operations = 1,
                        .n_requests = 1 },
                { { PROOF_BY_PIDFD }, .n_operations = 1, .n_requests = 1, .has_no_devices = true,
                        .n_faults = 1, .checks_only_safety = true, .decides_at_once = true },
                { { PROOF_BY_PIDFD }, .n_operations = 1, .n_faults = 2, .n_requests = 1,
                        .is_transient = true, .spared_faults = ~(unsigned) (FAULT_WRITE | FAULT_RESTART),
                        .checks_only_safety = true, .decides_at_once = true },
                { { PROOF_BY_PIDFD }, .n_operations = 1, .n_faults = 1, .n_requests = 1 },
                { { PROOF_BY_PIDFD }, .n_operations = 2, .n_requests = 1 },
                { { PROOF_BY_PIDFD }, .n_operations = 2, .n_faults = 1, .n_requests = 1,
                        .checks_only_safety = true, .decides_at_once = true },
        };
        uint64_t n_states = 0;

        for (size_t i = 0; i < ELEMENTSOF(scenarios); i++)
                if (!search_beginnings(scenarios[i], coverage, &n_states))
                        return false;
        (void) printf("PASS the worker's simulator: no violations in all %" PRIu64 " states\n", n_states);
        return true;
}

/* One fault at a time, which limits the memory. */
static bool search_large_scenarios(void) {
        static const Scenario scenarios[] = {
                { { PROOF_BY_PIDFD }, .n_operations = 1, .n_faults = 1, .n_requests = 1,
                        .has_early_events = true },
                { { PROOF_BY_PIDFD }, .n_operations = 1, .n_faults = 1, .n_requests = 1,
                        .is_transient = true },
                { { PROOF_BY_PIDFD, .has_peers = true, .has_one_connection = true }, .n_operations = 1,
                        .n_faults = 1, .n_requests = 1 },
                { { PROOF_BY_PIDFD }, .n_operations = 2, .n_faults = 1, .n_requests = 1,
                        .checks_only_safety = true },
        };
        uint64_t n_states = 0;

        for (size_t i = 0; i < ELEMENTSOF(scenarios); i++)
                for (unsigned fault = 1; fault < _FAULT_MAX; fault <<= 1) {
                        Scenario scenario = scenarios[i];

                        scenario.spared_faults = ~fault;
                        if (!search_beginnings(scenario, NULL, &n_states))
                                return false;
                }
        (void) printf("PASS the worker's simulator: no violations in all %" PRIu64
                      " states of the large scenarios\n",
                n_states);
        return true;
}

static Scenario scenario_of_seed(uint64_t seed) {
        Scenario scenario = { { PROOF_BY_PIDFD, .has_peers = seed % 7 == 0,
                                      .has_one_connection = seed % 11 == 0 },
                .beginning = (Beginning) (seed % 8 < _BEGINNING_MAX ? seed % 8 : BEGINNING_RUNNING),
                .is_transient = seed % 5 == 0, .has_early_events = seed % 3 == 0, .n_operations = 6,
                .n_faults = 3, .n_requests = 3, .checks_only_safety = true };

        scenario.is_transient = scenario.is_transient && is_valid(&scenario);
        return scenario;
}

static bool search_seeds(uint64_t seed, uint64_t n_events) {
        uint64_t done = 0;

        for (; done < n_events; seed++) {
                const Scenario scenario = scenario_of_seed(seed);

                if (!search_randomly(&scenario, seed, &done))
                        return false;
        }
        (void) printf("PASS the worker's simulator: no violations in %" PRIu64 " random events\n", done);
        return true;
}

static bool search_with_facts(char **paths) {
        _cleanup_free_ Coverage *coverage = coverage_new();
        bool is_good = true;

        if (!coverage || !search_scenarios(coverage))
                return false;
        for (; *paths; paths++)
                is_good = coverage_includes_file(coverage, *paths) && is_good;
        return is_good;
}

int main(int argc, char *argv[]) {
        if (argc < 3) {
                (void) fputs("Usage: worker-simulator SEED EVENTS [random|large|FACTS...]\n", stderr);
                return EXIT_FAILURE;
        }
        const char *part = argc == 4 ? argv[3] : "";
        bool is_good = streq(part, "random") ||
                       (streq(part, "large") ? search_large_scenarios() : search_with_facts(argv + 3));

        return is_good && search_seeds(strtoull(argv[1], NULL, 10), strtoull(argv[2], NULL, 10))
                       ? EXIT_SUCCESS
                       : EXIT_FAILURE;
}
