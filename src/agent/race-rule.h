/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Decides how long a node waits before it fences, so that the right one survives a split. No I/O; race-wait.h applies it.
 *
 * A channel works without a network. So this can happen in a cluster of two nodes:
 *
 *   1. The node that runs the service loses its network.
 *   2. Each node asks to fence the other. The healthy one asks later, since the service gives its peer the priority.
 *   3. The isolated node survives, and no client reaches the service.
 *
 * A node that suspects its own network therefore lets every healthier node go first. It never refuses, since the other node may be isolated
 * too, or dead. Pacemaker kills an agent at its timeout and runs another, so one wait may span several attempts.
 *
 * Times are those of CLOCK_MONOTONIC. */

#include "basic/base.h"

/* Each waits for those before it. */
typedef enum Suspicion {
        SUSPICION_NONE = 0,
        SUSPICION_WEAK, /* the fault may be elsewhere */
        SUSPICION_STRONG,
} Suspicion;

typedef enum Preference {
        PREFERENCE_UNKNOWN = 0,
        PREFERENCE_NOT_TARGET,
        PREFERENCE_TARGET, /* priority-fencing-delay holds this node back */
} Preference;

/* The cluster's settings, in seconds. Of a device's parameter, the value that is worst for the race. */
typedef struct RaceSettings {
        bool are_known; /* otherwise they are assumed */
        unsigned priority_delay, delay_base, delay_max; /* Pacemaker's, before each attempt */
        unsigned level_delay; /* until all fencing levels but the last have failed */
        unsigned agent_delay;
        unsigned timeout; /* of one attempt */
        unsigned max_attempts;
        Preference preference;
} RaceSettings;

/* The longest delays in the vendors' guides, and Pacemaker's defaults. */
#define RACE_SETTINGS_ASSUMED \
        ((RaceSettings){ .priority_delay = 60, .delay_max = 30, .timeout = 60, .max_attempts = 10 })

/* How many of the nodes are in this one's membership. */
typedef enum Partition {
        PARTITION_NO_MAJORITY = 0, /* or unknown */
        PARTITION_MAJORITY,
        PARTITION_ALL,
} Partition;

/* The last change of corosync's membership. */
typedef struct Membership {
        uint64_t id; /* 0: unknown */
        uint64_t age_usec;
} Membership;

/* A node's wait, for whichever nodes it has lost. */
typedef struct Race { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        RaceSettings settings;
        unsigned explicit_sec; /* the length of the wait; 0: from the settings */
        uint64_t membership; /* when the agent last asked, or the wait began */
        uint64_t began_usec;
        uint64_t lag_usec; /* from the split to the first attempt */
        unsigned n_attempts;
        uint64_t attempt_usec; /* when the last began */
        Suspicion suspicion;
        Partition partition; /* at the last look */
        uint64_t looked_usec,
                improved_usec; /* the last look, and the last that found less than the one before */
        bool has_asked;
} Race;

/* For an attempt that continues no race. */
Race race_begin(Membership membership, uint64_t now_usec);

/* True if an attempt belongs to this earlier race. */
bool race_continues(const Race *race, Membership membership, Partition partition, uint64_t now_usec);

void race_note_attempt(Race *race, uint64_t now_usec);
void race_note_look(Race *race, Suspicion suspicion, Partition partition, uint64_t now_usec);
void race_note_request(Race *race, Membership membership);
/* The next attempt will not know this race. */
void race_note_unstored(Race *race);

/* When to ask, unless a later look finds something else. */
uint64_t race_end(const Race *race);
