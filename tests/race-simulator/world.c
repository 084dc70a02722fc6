/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "world.h"

#include <assert.h>

#define SILENCE_USEC (2 * SEC)
#define MERGE_USEC   (3 * SEC)

static unsigned index_of(const World *w, const ModelNode *node) {
        return (unsigned) (node - w->nodes);
}

static bool is_running(const ModelNode *node) {
        return !node->is_killed && node->fault < FAULT_HUNG;
}

uint64_t world_repair(const World *w, const ModelNode *node) {
        if (node->fault == FAULT_NONE)
                return w->split_usec;
        return node->outage_usec == NEVER ? NEVER : w->split_usec + node->outage_usec;
}

Isolation world_isolation(const World *w, const ModelNode *node, uint64_t usec) {
        Fault fault = usec < world_repair(w, node) ? node->fault : FAULT_NONE;

        if (fault == FAULT_NO_CARRIER)
                return ISOLATION_LINKS_DOWN;
        return fault == FAULT_OFF_BRIDGE || node->has_dead_gateway ? ISOLATION_GATEWAY_SILENT
                                                                   : ISOLATION_NONE;
}

/* --- corosync --- */

static bool are_together(const World *w, const ModelNode *a, const ModelNode *b) {
        if (a == b)
                return true;
        return is_running(a) && is_running(b) &&
               (w->has_merged || (a->fault == FAULT_NONE && b->fault == FAULT_NONE));
}

static Partition partition_of(const World *w, const ModelNode *node) {
        unsigned n = 0;

        for (const ModelNode *other = w->nodes; other < w->nodes + w->cluster.n_nodes; other++)
                n += are_together(w, node, other);
        if (n == w->cluster.n_nodes)
                return PARTITION_ALL;
        return 2 * n > w->cluster.n_nodes ? PARTITION_MAJORITY : PARTITION_NO_MAJORITY;
}

static Membership membership_of(const World *w) {
        return (Membership){ w->membership_usec, w->now_usec - w->membership_usec };
}

static void merge(World *w) {
        if (w->has_merged)
                return;
        for (const ModelNode *node = w->nodes; node < w->nodes + w->cluster.n_nodes; node++)
                if (!is_running(node) || w->now_usec - MERGE_USEC < world_repair(w, node))
                        return;
        w->has_merged = true;
        w->membership_usec = w->now_usec;
}

/* --- Pacemaker --- */

static bool is_controller(const World *w, const ModelNode *node) {
        for (const ModelNode *other = w->nodes; other < node; other++)
                if (are_together(w, node, other))
                        return false;
        return is_running(node) && (w->cluster.n_nodes == 2 || w->cluster.ignores_quorum ||
                                           partition_of(w, node) != PARTITION_NO_MAJORITY);
}

static bool is_held_back(const World *w, const ModelNode *node, unsigned target) {
        return target == ACTIVE && partition_of(w, node) == PARTITION_NO_MAJORITY;
}

static void begin_attempt(World *w, ModelNode *node, unsigned target) {
        const RaceSettings *s = &w->cluster.settings;
        Fencing *fencing = &node->fencing[target];
        uint64_t delay_sec = s->delay_max > 0 ? random_below(w->random, s->delay_max) : 0;

        if (is_held_back(w, node, target))
                delay_sec += s->priority_delay;
        bool has_network =
                world_isolation(w, node, w->now_usec) == ISOLATION_NONE || node->fault == FAULT_NONE;
        delay_sec += has_network ? s->level_delay : random_between(w->random, 0, s->level_delay);
        assert(node->n_queued < ELEMENTSOF(node->queue));
        node->queue[node->n_queued++] =
                (Attempt){ target, ++fencing->n_attempts, w->now_usec + delay_sec * SEC };
        fencing->next_usec = NEVER;
        if (w->cluster.has_old_pacemaker)
                fencing->expiry_usec =
                        w->now_usec + s->level_delay * SEC + (s->timeout + s->delay_max) * SEC * 12 / 10;
}

static void end_attempt(World *w, Fencing *fencing, bool has_succeeded) {
        fencing->is_confirmed = has_succeeded;
        fencing->expiry_usec = NEVER;
        if (!has_succeeded && fencing->n_attempts < w->cluster.settings.max_attempts)
                fencing->next_usec = w->now_usec + random_between(w->random, TICK_USEC, SEC);
}

static void step_controller(World *w, ModelNode *node) {
        for (unsigned target = 0; target < w->cluster.n_nodes; target++) {
                Fencing *fencing = &node->fencing[target];

                if (w->now_usec >= fencing->expiry_usec)
                        end_attempt(w, fencing, false);
                if (w->has_merged && w->kill.usec == NEVER)
                        fencing->next_usec = NEVER;
                if (w->now_usec >= fencing->next_usec)
                        begin_attempt(w, node, target);
        }
}

/* --- the agent --- */

static void set_agent(World *w, ModelNode *node, AgentState state, uint64_t usec) {
        node->agent = state;
        node->step_usec = w->now_usec + usec;
}

static void start_agent(World *w, ModelNode *node) {
        size_t i = 0;

        while (i < node->n_queued && node->queue[i].due_usec > w->now_usec)
                i++;
        if (i == node->n_queued)
                return;
        node->attempt = node->queue[i];
        memmove(node->queue + i, node->queue + i + 1, (--node->n_queued - i) * sizeof(Attempt));
        node->agent_began_usec = w->now_usec;
        node->first_agent_usec = min_usec(node->first_agent_usec, w->now_usec);
        node->is_first_look = true;
        set_agent(w, node, AGENT_LOOKING, SILENCE_USEC);

        node->has_race = node->has_race && !node->has_full_run &&
                         race_continues(&node->race, membership_of(w), partition_of(w, node), w->now_usec);
        if (!node->has_race)
                node->race = race_begin(membership_of(w), w->now_usec);
        race_note_attempt(&node->race, w->now_usec);
}

static void end_agent(World *w, ModelNode *node, bool has_succeeded) {
        Fencing *fencing = &node->fencing[node->attempt.target];

        node->agent = AGENT_NONE;
        if (node->attempt.number == fencing->n_attempts &&
                (!w->cluster.has_old_pacemaker || fencing->expiry_usec != NEVER))
                end_attempt(w, fencing, has_succeeded);
}

static void look(World *w, ModelNode *node) {
        Isolation isolation = world_isolation(w, node, w->now_usec);
        Race *race = &node->race;

        if (isolation == ISOLATION_GATEWAY_SILENT && w->now_usec < node->step_usec)
                return;
        race_note_look(race, isolation_suspicion(isolation, partition_of(w, node)), partition_of(w, node),
                w->now_usec);
        node->has_race = node->has_race || race->suspicion != SUSPICION_NONE;
        if (node->has_race && w->cluster.is_cib_readable && !race->settings.are_known) {
                race->settings = w->cluster.settings;
                race->settings.preference = is_held_back(w, node, node->attempt.target)
                                                    ? PREFERENCE_TARGET
                                                    : PREFERENCE_NOT_TARGET;
        }
        if (node->has_race && node->has_full_run)
                race_note_unstored(race);
        if (node->has_race && w->now_usec < race_end(race) &&
                w->nodes[node->attempt.target].fault != FAULT_OFF) {
                /* The first pause includes the queries of the CIB and of the target's status. */
                set_agent(w, node, AGENT_PAUSING, TAKE(node->is_first_look, false) ? SEC : 2 * TICK_USEC);
                return;
        }
        race_note_request(race, membership_of(w));
        set_agent(w, node, AGENT_ASKING, random_between(w->random, TICK_USEC, SEC / 2));
}

static void kill_target(World *w, ModelNode *node) {
        if (w->kill.usec == NEVER)
                w->kill = (Kill){ w->now_usec, index_of(w, node), node->attempt.target, node->has_race,
                        node->race.n_attempts >= w->cluster.settings.max_attempts };
        w->nodes[node->attempt.target].is_killed = true;
        end_agent(w, node, true);
}

static void step_agent(World *w, ModelNode *node) {
        if (node->agent == AGENT_NONE)
                start_agent(w, node);
        if (node->agent != AGENT_NONE &&
                w->now_usec >= node->agent_began_usec + w->cluster.settings.timeout * SEC)
                end_agent(w, node, false);
        else if (node->agent == AGENT_LOOKING)
                look(w, node);
        else if (node->agent == AGENT_PAUSING && w->now_usec >= node->step_usec)
                set_agent(w, node, AGENT_LOOKING, SILENCE_USEC);
        else if (node->agent == AGENT_ASKING && w->now_usec >= node->step_usec)
                kill_target(w, node);
}

/* --- a split --- */

static void notice_split(World *w, ModelNode *node) {
        uint64_t usec = w->now_usec + node->slow_usec + random_between(w->random, 0, ELECTION_USEC);

        node->n_queued = 0;
        node->agent = AGENT_NONE;
        node->first_agent_usec = NEVER;
        for (unsigned target = 0; target < w->cluster.n_nodes; target++) {
                bool fences = is_controller(w, node) && !are_together(w, node, &w->nodes[target]);

                node->fencing[target] =
                        (Fencing){ .next_usec = fences ? usec : NEVER, .expiry_usec = NEVER };
        }
}

static bool is_busy(const World *w, const ModelNode *node) {
        for (unsigned target = 0; target < w->cluster.n_nodes; target++)
                if (node->fencing[target].next_usec != NEVER)
                        return true;
        return node->agent != AGENT_NONE || node->n_queued > 0;
}

void world_run(World *w) {
        ModelNode *const end = w->nodes + w->cluster.n_nodes;

        w->split_usec = w->membership_usec = w->now_usec;
        w->has_merged = false;
        w->kill = (Kill){ NEVER };
        for (ModelNode *node = w->nodes; node < end; node++)
                notice_split(w, node);
        for (bool goes_on = true; goes_on; w->now_usec += TICK_USEC) {
                goes_on = false;
                merge(w);
                for (ModelNode *node = w->nodes; node < end; node++) {
                        if (!is_running(node))
                                continue;
                        step_controller(w, node);
                        step_agent(w, node);
                        goes_on = goes_on || is_busy(w, node);
                }
        }
}
