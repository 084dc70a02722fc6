/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Judges the outcome of a split by its true state. */

#include "world.h"

static const char *const descriptions[_VERDICT_MAX] = {
        [VERDICT_RIGHT] = "right",
        [VERDICT_GAP_OUT_OF_ATTEMPTS] =
                "a node with weak evidence loses to one with strong evidence whose attempts have run out",
        [VERDICT_GAP_BETWEEN_ATTEMPTS] =
                "the node that should win gets its network back while Pacemaker delays its next attempt",
        [VERDICT_HEALTHY_LOSES] = "a healthy node loses to one that can notice its fault",
        [VERDICT_WEAK_LOSES] = "a node with weak evidence loses to one with strong evidence",
        [VERDICT_SURVIVOR_CHANGED] = "an outage that has ended changes the survivor",
        [VERDICT_NEEDLESS_WAIT] = "a node waits that has no race to lose",
        [VERDICT_NO_FENCE] = "Pacemaker gives up",
};

const char *verdict_describe(Verdict verdict) {
        return descriptions[verdict];
}

/* Its peers show the node that its network works. */
static bool is_in_majority(const World *w, const ModelNode *node) {
        unsigned n = 0;

        for (const ModelNode *other = w->nodes; other < w->nodes + w->cluster.n_nodes; other++)
                n += other->fault == FAULT_NONE;
        return node->fault == FAULT_NONE && 2 * n > w->cluster.n_nodes;
}

static bool is_healthy(const World *w, const ModelNode *node) {
        return node->fault <= FAULT_BLOCKED && (!node->has_dead_gateway || is_in_majority(w, node));
}

/* Pacemaker has had no agent running on the node for some of that time. */
static bool was_between_attempts(const World *w, const ModelNode *node, uint64_t usec) {
        return node->agent == AGENT_NONE || node->agent_began_usec + usec > w->kill.usec;
}

static Verdict judge_lasting_fault(const World *w, const ModelNode *winner, const ModelNode *loser) {
        Isolation own = world_isolation(w, winner, w->kill.usec - REACTION_USEC);

        if (is_healthy(w, winner) || own == ISOLATION_NONE ||
                own != world_isolation(w, winner, w->kill.usec) || loser->fault >= FAULT_HUNG ||
                (w->has_merged && own == ISOLATION_GATEWAY_SILENT))
                return VERDICT_RIGHT;
        if (is_healthy(w, loser))
                return VERDICT_HEALTHY_LOSES;
        if (world_isolation(w, loser, w->kill.usec - RECOVERY_USEC) == ISOLATION_NONE)
                return was_between_attempts(w, loser, RECOVERY_USEC) ? VERDICT_GAP_BETWEEN_ATTEMPTS
                                                                     : VERDICT_HEALTHY_LOSES;
        if (own != ISOLATION_LINKS_DOWN ||
                world_isolation(w, loser, w->split_usec) != ISOLATION_GATEWAY_SILENT)
                return VERDICT_RIGHT;
        return w->kill.was_out_of_attempts && w->cluster.settings.timeout < 60 ? VERDICT_GAP_OUT_OF_ATTEMPTS
                                                                               : VERDICT_WEAK_LOSES;
}

/* Without an outage, Pacemaker's delays would let the active node win, whatever it draws. */
static bool prefers_active(const World *w) {
        const RaceSettings *s = &w->cluster.settings;

        return w->cluster.n_nodes == 2 && s->priority_delay * SEC > (s->delay_max + s->level_delay) * SEC +
                                                                            w->nodes[ACTIVE].slow_usec +
                                                                            ELECTION_USEC + REACTION_USEC;
}

static Verdict judge_ended_outage(const World *w, const ModelNode *winner, const ModelNode *loser) {
        uint64_t repair_usec = world_repair(w, loser);
        /* A node that cannot ask the scheduler gives a head start by its lag alone. */
        uint64_t reaction_usec = w->cluster.is_cib_readable ? REACTION_USEC : RECOVERY_USEC;

        if (!prefers_active(w) || w->kill.target != ACTIVE || loser->fault >= FAULT_HUNG ||
                loser->has_dead_gateway || repair_usec == NEVER)
                return VERDICT_RIGHT;
        /* After an outage of both, the winner's own repair has let it ask. */
        bool is_together = repair_usec == world_repair(w, winner) && !winner->has_dead_gateway &&
                           w->cluster.is_cib_readable && w->kill.had_waited &&
                           winner->race.improved_usec >= repair_usec &&
                           winner->race.improved_usec < w->kill.usec && !w->kill.was_out_of_attempts;
        if (w->kill.usec < repair_usec + (is_together ? 0 : reaction_usec))
                return VERDICT_RIGHT;
        /* The nodes have met again before the active one could begin an attempt. No agent has a say in that. */
        if (loser->fencing[w->kill.by].n_attempts == 0)
                return VERDICT_RIGHT;
        return was_between_attempts(w, loser, reaction_usec) &&
                               (!is_together || w->cluster.settings.level_delay > 0)
                       ? VERDICT_GAP_BETWEEN_ATTEMPTS
                       : VERDICT_SURVIVOR_CHANGED;
}

static bool has_waited_needlessly(const World *w, const ModelNode *winner, const ModelNode *loser) {
        return (is_healthy(w, winner) || loser->fault == FAULT_OFF) && w->cluster.n_nodes == 2
                       ? w->kill.usec > winner->first_agent_usec + REACTION_USEC
                       : is_healthy(w, winner) && w->kill.had_waited;
}

/* Old releases ignore any result that the priority has made too late, with every agent. */
static bool can_confirm(const World *w) {
        const RaceSettings *s = &w->cluster.settings;

        return !w->cluster.has_old_pacemaker || (s->priority_delay + s->delay_max) * SEC + REACTION_USEC <
                                                        (s->timeout + s->delay_max) * SEC * 12 / 10;
}

static bool has_given_up(const World *w) {
        bool has_tried = false;

        for (const ModelNode *node = w->nodes; node < w->nodes + w->cluster.n_nodes; node++)
                for (const Fencing *fencing = node->fencing; fencing < node->fencing + MODEL_NODES_MAX;
                        fencing++) {
                        if (fencing->is_confirmed)
                                return false;
                        has_tried = has_tried || fencing->n_attempts > 0;
                }
        return has_tried && !w->has_merged && (w->kill.usec == NEVER || can_confirm(w));
}

Verdict world_judge(const World *w) {
        if (has_given_up(w))
                return VERDICT_NO_FENCE;
        if (w->kill.usec == NEVER)
                return VERDICT_RIGHT;
        const ModelNode *winner = &w->nodes[w->kill.by], *loser = &w->nodes[w->kill.target];
        if (has_waited_needlessly(w, winner, loser))
                return VERDICT_NEEDLESS_WAIT;
        return judge_lasting_fault(w, winner, loser) ?: judge_ended_outage(w, winner, loser);
}
