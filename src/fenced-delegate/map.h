/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses delegate.conf, which maps machines to fence agents. Unlisted machines do not exist, and agents only ever
 * receive text from this file. */

#include "agents/agent-run.h"
#include "audit/fence-request.h"
#include "basic/names.h"

enum {
        AGENTS_MAX = 32,
        MACHINES_MAX = 4096,
};

typedef struct Agent {
        char name[AGENT_NAME_SIZE]; /* like fence_pve */
        char options[OPTIONS_SIZE]; /* "name=value" lines for stdin; includes passwords */
        bool trust_off; /* the operator accepts its "off" as proof */
        bool only_host; /* no other host runs its machines */
} Agent;

typedef struct Machine {
        char name[DOMAIN_NAME_SIZE];
        char uuid[DOMAIN_UUID_SIZE]; /* in lower case */
        char plug[PLUG_SIZE]; /* what the agent calls it */
        const Agent *agent;
} Machine;

typedef struct Map {
        size_t n_agents, n_machines;
        Machine *machines;
        Agent agents[AGENTS_MAX];
        uint16_t slots[3]
                      [2 * MACHINES_MAX]; /* hash tables of names, UUIDs and plugs: 1 + index in machines */
} Map;

/* Reads the credential delegate.conf. Returns like secret_file_load(). map_free() wipes the options. */
int map_new(const char *directory, Map **ret, ConfError *ret_error);
Map *map_free(Map *map);
DEFINE_CLEANUP(Map *, map_free)

/* See secret_file_check(). */
int map_check(const char *directory);

/* By name or UUID. NULL if there is none. */
const Machine *map_find(const Map *map, const char *target);
