/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The hosts of one "connect" command, what is known about them, and the plan that leads from the site that exists to the site that is
 * wanted. No I/O. */

#include "setup/connect-facts.h"

#include <netinet/in.h>

/* Each step is taken on all hosts before the next. A step is planned only where the facts show that it is lacking, so a repeated command
 * goes on, and another one leads from there to its own site. What cannot be undone comes last. */
typedef enum ConnectStep {
        STEP_APT_GET,
        STEP_DNF,
        STEP_STOP, /* a corosync that runs with the distribution's file */
        STEP_DROP_ONLY_HOST_EARLY, /* on a host that is about to get the groups of others, whose guests it must not confirm as off */
        STEP_COPY_FILES, /* see connect-copy.h */
        STEP_MAKE_KEY,
        STEP_COPY_KEY,
        STEP_RESTART_DROPIN,
        STEP_LEAVE, /* as for maintenance, so that the host counts as down */
        STEP_AWAIT_LEAVING,
        STEP_WRITE_CONF,
        STEP_RELOAD,
        STEP_RESTART, /* a reload cannot change an address */
        STEP_START,
        STEP_AWAIT_COROSYNC,
        STEP_FORGET,
        STEP_SEPARATE, /* makes a single host of the last one, and of one that never joined */
        STEP_DROP_ONLY_HOST, /* as late as possible, since a single host needs it */
        STEP_SOCKET, /* also starts and reloads the executor. From here on, the host has a start gate */
        STEP_REMOVE_DEVICES,
        STEP_DELETE_SECRETS, /* of a host that has left. Its gate stays closed: it may define guests that the others run */
        STEP_DELETE_CLUSTER, /* corosync's files on such a single host */
        STEP_AWAIT_HOSTS,
        _STEP_MAX,
} ConnectStep;

typedef enum Wish {
        WISH_CONNECTED = 0, /* it is named */
        WISH_UNCHANGED, /* only others are named, for removal. It gets the node list, and nothing else */
        WISH_REMOVED,
} Wish;

typedef struct ConnectHost {
        const char *name, *user; /* the user may be NULL */
        char address[INET6_ADDRSTRLEN]; /* as given, or "" */
        Wish wish;
        /* Empty if the host cannot be reached, which only a dry run or its removal tolerates. */
        Bytes facts, state;
        char *silence; /* then: why not */

        Nodes *listed; /* in its corosync.conf; NULL unless that is one of a cluster */
        bool is_established; /* it stays, and is in the cluster already, with fence-virt */
        bool is_source; /* its node list is one of those that describe the site that exists */
        Node before; /* its node there, with the ID 0 if it has none */
        bool is_known; /* another host had been connected to that node when the plan was made */
        const Node *node; /* in the site that is wanted, or NULL */
        bool needs[_STEP_MAX];
        char *warning; /* or NULL */
} ConnectHost;

typedef struct ConnectPlan {
        ConnectHost hosts[NODES_MAX];
        size_t n;
        char *conf; /* the corosync.conf of the cluster as it will be */
        Nodes nodes; /* in it */
        size_t key_host; /* the host that has the key, or makes it */
} ConnectPlan;

#define FOR_EACH_HOST(h, p) for (typeof (&*(p)->hosts)(h) = (p)->hosts; (h) < (p)->hosts + (p)->n; (h)++)

/* Parses [USER@]HOST[=ADDRESS], which it cuts up and borrows. Returns NULL, or an error message that the caller frees. */
char *connect_plan_add_host(ConnectPlan *p, char *argument, Wish wish);
/* Drops all but the hosts and their facts. */
void connect_plan_clear(ConnectPlan *p);
void connect_plan_done(ConnectPlan *p);
bool connect_plan_needs(const ConnectPlan *p, ConnectStep step);

static inline bool host_has(const ConnectHost *h, const char *what) {
        return facts_have(h->facts, "has", what);
}

static inline bool host_runs(const ConnectHost *h, const char *unit) {
        return facts_have(h->facts, "active", unit);
}

static inline bool host_stays(const ConnectHost *h) {
        return h->wish != WISH_REMOVED;
}

/* True if that node is in the membership of the host's corosync. */
bool host_sees_node(const ConnectHost *h, uint32_t id);
/* True if the executor of the witness gives the host of that name this state. */
bool host_sees_state(const ConnectHost *witness, const char *name, const char *state);
/* True if it counts that host as down, or not at all. */
bool host_sees_down(const ConnectHost *witness, const char *name);
/* True if the witness knows another machine under that node ID. That machine may still run guests. */
bool host_is_stranger(const ConnectHost *h, const ConnectHost *witness, uint32_t id);

/* AF_UNSPEC if it is no address. */
int address_family_of(const char *address);
/* Writes the address as the facts have it. False if it is none, or other hosts cannot use it. */
bool address_normalize(const char *address, char ret[static INET6_ADDRSTRLEN]);

/* Appends the argument that names the host, with this name and address, to a command. */
void command_append_host(char **command, const ConnectHost *h, const char *name, const char *address);
/* The command of this plan, as it is typed. The caller frees it. */
char *connect_plan_command(const ConnectPlan *p);
