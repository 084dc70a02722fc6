/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/rules/judge.h"
#include "health/rules/member-problems.h"
#include "health/rules/members.h"
#include "health/rules/rules.h"
#include "health/rules/site.h"
#include "problems/causes.h"

#include <assert.h>

typedef struct RuleRow {
        Rule *rule;
        FactScope scope; /* the smallest one that has its facts */
        bool is_costly; /* it reads HostFacts.costly */
} RuleRow;

/* In the order in which the problems should be cured. The first failure that follows from no other makes the first line. */
static const RuleRow rules[] = {
        { judge_maintenance, SCOPE_EXECUTOR },
        { judge_configuration_check, SCOPE_HOST, .is_costly = true },
        { judge_executor, SCOPE_EXECUTOR },
        { judge_findings, SCOPE_EXECUTOR },
        { judge_wrong_nodes, SCOPE_EXECUTOR },
        { judge_configuration, SCOPE_HOST },
        { judge_cluster, SCOPE_HOST },
        { judge_link_names, SCOPE_HOST, .is_costly = true },
        { judge_peer_sockets, SCOPE_HOST },
        { judge_directories, SCOPE_HOST },
        { judge_listeners, SCOPE_HOST },
        { judge_helpers, SCOPE_HOST },
        { judge_trials, SCOPE_HOST },
        { judge_failed_units, SCOPE_HOST },
        { judge_imported, SCOPE_CONFIGURATION },
        { judge_path_units, SCOPE_HOST },
        { judge_start_obstacles, SCOPE_HOST },
        { judge_requesters, SCOPE_HOST },
        { judge_channels, SCOPE_HOST },
        { judge_key_sources, SCOPE_HOST },
        { judge_network, SCOPE_HOST },
        { judge_requests, SCOPE_HOST },
        { judge_groups, SCOPE_HOST },
        { judge_hook, SCOPE_HOST },
        { judge_logs, SCOPE_HOST },
        { judge_waiting, SCOPE_EXECUTOR },
        { judge_members, SCOPE_EXECUTOR },
        { judge_tpms, SCOPE_HOST },
        { judge_images, SCOPE_HOST, .is_costly = true },
        { judge_host_loss, SCOPE_EXECUTOR },
        { judge_power_hosts, SCOPE_HOST },
        { judge_power_checks, SCOPE_HOST, .is_costly = true },
        { judge_held_starts, SCOPE_EXECUTOR },
        { judge_stayed_off, SCOPE_HOST },
        { judge_passed_checks, SCOPE_HOST, .is_costly = true },
        { judge_rejections, SCOPE_HOST, .is_costly = true },
        { judge_activity, SCOPE_HOST, .is_costly = true },
};

static void reduce_to_warnings(Problems *problems) {
        for (size_t i = 0; i < problems->n; i++)
                if (problems->list[i]->severity == SEVERITY_FAIL)
                        problem_set_warning(problems->list[i], LIMIT_NONE);
}

/* A costly fact may explain a failure, but doctor has none where the status has none. */
static Problems run_rules(const HostFacts *f, const HealthMember *members) {
        Problems found[ELEMENTSOF(rules)] = {}, all = {};
        size_t n_failures = 0;

        for (size_t i = 0; i < ELEMENTSOF(rules); i++) {
                if (rules[i].scope > f->scope || (rules[i].is_costly && !f->costly))
                        continue;
                rules[i].rule(f, members, &found[i]);
                if (!rules[i].is_costly)
                        n_failures += problems_count(&found[i], SEVERITY_FAIL);
        }
        for (size_t i = 0; i < ELEMENTSOF(rules); i++) {
                if (n_failures == 0)
                        reduce_to_warnings(&found[i]);
                problems_move(&all, &found[i]);
        }
        return all;
}

/* The other problems of a removed host follow from that, and their cures do not apply. */
static void reduce_to_removal(Problems *all) {
        const Problem *removal = problems_find(all, PROBLEM_HOST_REMOVED, NULL);
        Problems only = {};

        if (!removal)
                return;
        (void) problem_add_copy(&only, removal);
        problems_done(all);
        *all = only;
}

/* An absent domain has no UUID. */
static int compare_domains(const void *a, const void *b) {
        const HealthMember *x = a, *y = b;

        return strcmp(x->uuid, y->uuid) ?: strcmp(x->name, y->name);
}

/* A domain counts once, however many groups it is in. */
static char *count_guests(const Health *h) {
        _cleanup_free_ HealthMember *all = must(calloc(h->n_members + 1, sizeof(*all)));
        size_t n_here = 0, n_fenceable = 0, n_elsewhere = 0, n_uncreated = 0,
               n_hosts = executor_count_hosts_up(&h->facts->executor);

        memcpy(all, h->members, h->n_members * sizeof(*all));
        qsort(all, h->n_members, sizeof(*all), compare_domains);
        for (size_t i = 0; i < h->n_members; i++) {
                if (i > 0 && compare_domains(&all[i - 1], &all[i]) == 0)
                        continue;
                n_elsewhere += health_member_is_elsewhere(&all[i]);
                n_uncreated += all[i].is_uncreated;
                n_here += !health_member_is_elsewhere(&all[i]);
                n_fenceable += all[i].verdict.fenceable == HEALTH_YES;
        }

        _cleanup_free_ char *count = text_format(
                "Ready: %zu of %zu %s can be fenced", n_fenceable, n_here, n_here == 1 ? "guest" : "guests");
        if (n_uncreated > 0 && n_uncreated == n_elsewhere)
                return text_format("%s; %zu more %s not exist yet", count, n_uncreated,
                        n_uncreated == 1 ? "does" : "do");
        if (n_elsewhere > 0)
                return text_format("%s here; %zu more %s not defined on this host", count, n_elsewhere,
                        n_elsewhere == 1 ? "is" : "are");
        if (n_hosts > 1)
                free(TAKE(count, text_format("%s on %zu hosts", count, n_hosts)));
        size_t n_foreign = h->facts->executor.n_foreign_nodes;
        if (n_foreign > 0)
                free(TAKE(count, text_format("%s; %zu more %s left to another fence device", count,
                                         n_foreign, n_foreign == 1 ? "node is" : "nodes are")));
        /* Only that host knows whether somebody works on it, or it has failed to return from a reboot. */
        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++)
                if (host->state == PEER_MAINTENANCE)
                        free(TAKE(count, text_format("%s; %s is out of service", count, host->name)));
        return TAKE(count, NULL);
}

static void conclude(Health *h) {
        for (size_t i = 0; i < h->problems.n; i++) {
                const Problem *p = h->problems.list[i];

                if (p->severity == SEVERITY_FAIL && !p->root) {
                        h->summary = text_format(STATUS_NOT_READY "%s", p->summary);
                        return;
                }
        }
        _cleanup_free_ char *limits = problems_describe_limits(&h->problems);
        h->ready = true;
        h->fully_ready = !limits;
        h->summary = limits ? text_format(STATUS_LIMITED "%s", limits) : count_guests(h);
}

Health health_judge(const HostFacts *f) {
        const ExecutorFacts *e = &f->executor;
        Health h = { .facts = f,
                .executor_answered = facts_have_answer(f),
                .host = e->host,
                .n_hosts = e->n_hosts,
                .n_members = f->n_members };

        assert(e->n_hosts > 0 && e->hosts[0].local);
        h.hosts = must(calloc(e->n_hosts, sizeof(*h.hosts)));
        memcpy(h.hosts, e->hosts, e->n_hosts * sizeof(*h.hosts));
        if (facts_are_in_maintenance(f)) {
                h.hosts[0].state = PEER_MAINTENANCE;
                h.hosts[0].state_text = peer_state_names[PEER_MAINTENANCE];
        }
        h.members = members_judge(f, false);
        h.problems = run_rules(f, h.members);
        members_explain_rest(h.members, h.n_members, &h.problems);
        reduce_to_removal(&h.problems);
        problems_relate(&h.problems, h.host);
        conclude(&h);
        h.hosts[0].ready = h.ready ? HEALTH_YES : HEALTH_NO;
        if (f->scope == SCOPE_SITE && e->n_hosts > 1)
                health_combine_site(&h);
        return h;
}

void health_clear(Health *h) {
        problems_done(&h->problems);
        members_free(h->members, h->n_members);
        free(h->summary);
        free(h->hosts);
        *h = (Health){ .gathering = h->gathering };
}
