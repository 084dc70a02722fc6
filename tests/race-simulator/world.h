/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A cluster of two or three nodes after a split, with the agent's own rule (race-rule.c) and a model of Pacemaker:
 *
 * - Each partition elects a controller. With quorum, or with no-quorum-policy=ignore, that fences the nodes outside.
 * - An attempt waits for priority-fencing-delay if its target has the priority and the partition has no majority, and for a random part of
 *   pcmk_delay_max. A node runs one agent at a time, and kills it at the timeout.
 * - Up to Pacemaker 2.1.5, an attempt fails 1.2 times its timeout and pcmk_delay_max after its beginning, whatever the priority's delay. Its
 *   agent still runs, but the result is ignored.
 * - A failed attempt is repeated, up to stonith-max-attempts. When the partitions merge, the attempts under way go on, and no other begins.
 *
 * The host kills the target of the first request that reaches it. The model imitates race-wait.c. An earlier fencing level is a delay of each
 * attempt, which may be shorter without a network, and no request fails. */

#include "../simulator/events.h"
#include "isolation.h"

#define TICK_USEC (100 * MSEC)
#define NEVER     UINT64_MAX

#define ELECTION_USEC (3 * SEC) /* at most */
#define REACTION_USEC (3 * SEC) /* at most, from a change that a waiting agent can see to the kill */
#define RECOVERY_USEC (15 * SEC) /* the same for a node that gives the other a head start */

enum { MODEL_NODES_MAX = 3, ACTIVE = 0 /* the node with the priority */ };

typedef enum Fault {
        FAULT_NONE = 0,
        FAULT_BLOCKED, /* only corosync; no agent notices that */
        FAULT_OFF_BRIDGE,
        FAULT_NO_CARRIER,
        FAULT_HUNG,
        FAULT_OFF,
        _FAULT_MAX,
} Fault;

typedef struct Cluster {
        unsigned n_nodes;
        RaceSettings settings;
        bool is_cib_readable, ignores_quorum, has_old_pacemaker;
} Cluster;

typedef enum AgentState {
        AGENT_NONE = 0,
        AGENT_LOOKING,
        AGENT_PAUSING,
        AGENT_ASKING,
} AgentState;

/* What Pacemaker has given to the fencer. */
typedef struct Attempt {
        unsigned target, number;
        uint64_t due_usec;
} Attempt;

/* A node's fencing of one other node. */
typedef struct Fencing {
        unsigned n_attempts;
        uint64_t next_usec; /* when the next attempt begins, or NEVER */
        uint64_t expiry_usec; /* of the current one, or NEVER */
        bool is_confirmed;
} Fencing;

typedef struct ModelNode {
        Fault fault;
        uint64_t outage_usec; /* the length of a fault of the network, or NEVER */
        bool has_dead_gateway, has_full_run;
        uint64_t slow_usec;

        bool is_killed;
        bool has_race; /* this and the next outlast a split, as the file in /run does */
        Race race;
        Fencing fencing[MODEL_NODES_MAX];
        Attempt queue[64];
        size_t n_queued;

        AgentState agent;
        Attempt attempt;
        bool is_first_look;
        uint64_t agent_began_usec, step_usec;
        uint64_t first_agent_usec; /* in this split, or NEVER */
} ModelNode;

/* The first of a split. */
typedef struct Kill {
        uint64_t usec; /* NEVER: there was none */
        unsigned by, target;
        bool had_waited, was_out_of_attempts;
} Kill;

typedef struct World {
        Events *random;
        Cluster cluster;
        ModelNode nodes[MODEL_NODES_MAX];
        uint64_t now_usec, split_usec;
        uint64_t membership_usec;
        bool has_merged;
        Kill kill;
} World;

/* Runs from the split, with the faults of the nodes, until Pacemaker has nothing left to do. */
void world_run(World *w);

/* When the node has its network back, or NEVER. */
uint64_t world_repair(const World *w, const ModelNode *node);

/* What the node's agent would find. */
Isolation world_isolation(const World *w, const ModelNode *node, uint64_t usec);

typedef enum Verdict {
        VERDICT_RIGHT = 0,
        VERDICT_GAP_OUT_OF_ATTEMPTS,
        VERDICT_GAP_BETWEEN_ATTEMPTS,
        VERDICT_HEALTHY_LOSES,
        VERDICT_WEAK_LOSES,
        VERDICT_SURVIVOR_CHANGED,
        VERDICT_NEEDLESS_WAIT,
        VERDICT_NO_FENCE,
        _VERDICT_MAX,
} Verdict;

#define VERDICT_IS_VIOLATION(verdict) ((verdict) >= VERDICT_HEALTHY_LOSES)

/* After world_run(). */
Verdict world_judge(const World *w);
const char *verdict_describe(Verdict verdict);
