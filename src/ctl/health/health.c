/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/health.h"
#include "basic/log.h"
#include "conf/conf.h"
#include "health/rules/judge.h"
#include "health/sources/sources.h"

/* In the order in which they depend on each other. */
static const struct {
        Source *gather;
        FactScope scope; /* the smallest one that needs it */
} sources[] = {
        { gather_configuration, SCOPE_EXECUTOR },
        { gather_units, SCOPE_EXECUTOR },
        { gather_libvirt_daemons, SCOPE_EXECUTOR },
        { gather_starts, SCOPE_EXECUTOR },
        { gather_departures, SCOPE_EXECUTOR },
        { gather_waiting, SCOPE_EXECUTOR },
        { gather_host_files, SCOPE_HOST },
        { gather_imported, SCOPE_CONFIGURATION },
        { gather_directories, SCOPE_HOST },
        { gather_domains, SCOPE_HOST },
        { gather_stayed_off, SCOPE_HOST },
        { gather_links, SCOPE_HOST },
        { gather_firewall, SCOPE_HOST },
        { gather_requests, SCOPE_HOST },
        { gather_cluster, SCOPE_HOST },
        { gather_trials, SCOPE_HOST },
        { gather_lost_peers, SCOPE_SITE },
};

int health_gather(uint64_t timeout_usec, const HostFacts *wanted, Gathering **ret) {
        _cleanup_(gathering_freep) Gathering *g = must(calloc(1, sizeof(*g)));

        g->facts = (HostFacts){ .scope = wanted->scope,
                .trial_extent = wanted->trial_extent,
                .group = wanted->group,
                .costly = wanted->costly };
        int bus_error = gathering_query(g, timeout_usec);
        if (sd_bus_error_has_names(&g->health.error, SD_BUS_ERROR_ACCESS_DENIED,
                    SD_BUS_ERROR_INTERACTIVE_AUTHORIZATION_REQUIRED))
                return -EACCES;
        int r = gather_executor(g, bus_error);
        if (r < 0)
                return r;
        g->facts.now_usec = clock_usec(CLOCK_REALTIME);
        for (size_t i = 0; i < ELEMENTSOF(sources); i++)
                if (sources[i].scope <= wanted->scope)
                        sources[i].gather(g);
        *ret = TAKE(g, NULL);
        return 0;
}

Health health_judge_gathering(Gathering *g) {
        Health h = health_judge(&g->facts);

        h.gathering = g;
        return h;
}

int health_load_scope(uint64_t timeout_usec, FactScope scope, TrialExtent extent, Health *ret) {
        Gathering *g;

        int r = health_gather(timeout_usec, &(HostFacts){ .scope = scope, .trial_extent = extent }, &g);
        if (r < 0)
                return r;
        *ret = health_judge_gathering(g);
        return 0;
}

int health_load(uint64_t timeout_usec, Health *ret) {
        return health_load_scope(timeout_usec, SCOPE_SITE, TRY_LISTENERS, ret);
}

int health_load_host(uint64_t timeout_usec, Health *ret) {
        return health_load_scope(timeout_usec, SCOPE_HOST, TRY_LISTENERS, ret);
}

int health_load_executor(uint64_t timeout_usec, Health *ret) {
        return health_load_scope(timeout_usec, SCOPE_EXECUTOR, TRY_NOTHING, ret);
}

void health_done(Health *h) {
        health_clear(h);
        h->gathering = gathering_free(h->gathering);
}

MemberHistory *health_load_history(const Health *h, uint64_t deadline_usec) {
        MemberHistory *all = must(calloc(h->n_members + 1, sizeof(*all)));
        History *history = h->n_members > 0 ? gathering_history(h->gathering) : NULL;

        for (size_t i = 0; i < h->n_members; i++) {
                if (now_monotonic() > deadline_usec) {
                        log_warning(
                                "Reading the journal takes too long; the times of %zu members are missing.",
                                h->n_members - i);
                        break;
                }
                all[i] = history_of_member(history, h->members[i].uuid);
        }
        return all;
}

int health_parse_timeout(const char *text, void *value) {
        uint64_t *ret_usec = value;
        unsigned seconds = 0;

        if (conf_parse_unsigned(text, &seconds, &(const char *){ NULL }) < 0 || seconds == 0 ||
                seconds > HEALTH_TIMEOUT_MAX_USEC / USEC_PER_SEC) {
                log_error("--timeout= takes a number of seconds from 1 to %u.",
                        (unsigned) (HEALTH_TIMEOUT_MAX_USEC / USEC_PER_SEC));
                return -EINVAL;
        }
        *ret_usec = seconds * USEC_PER_SEC;
        return 0;
}

int health_report_error(int error, bool json) {
        if (error == -EACCES)
                return output_error(json, "permission-denied",
                        "Failed to query the executor: polkit does not allow " POLKIT_ACTION_EXPLAIN
                        ". Run this command as root.");
        return output_error(json, "failed", "Failed to read the executor's reply: %s", strerror(-error));
}
