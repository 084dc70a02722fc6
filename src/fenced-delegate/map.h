/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Which machines there are, and which fence agent is asked about each: delegate.conf. A machine that is
 * not there does not exist, and only what is written there is ever told to an agent. */

#include "conf.h"
#include "fence-request.h"
#include "names.h"

#define AGENTS_DIR "/usr/sbin/"

enum {
        AGENTS_MAX = 32,
        MACHINES_MAX = 4096,
        PLUG_SIZE = 512,
        OPTIONS_SIZE = 16 * 1024,
};

typedef struct Agent {
        char name[64]; /* like fence_pve */
        char options[OPTIONS_SIZE]; /* lines "name=value", as agents read them. Has a password */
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
} Map;

/* Reads the credential delegate.conf. map_free() cleanses it. 0, -ENOMEM, or -EBADMSG with *ret_error, which
 * tells the operator what to write. */
int map_new(const char *directory, Map **ret, ConfError *ret_error);
Map *map_free(Map *m);
DEFINE_CLEANUP(Map *, map_free)

/* By name or UUID. NULL if there is none. */
const Machine *map_find(const Map *m, const char *target);
