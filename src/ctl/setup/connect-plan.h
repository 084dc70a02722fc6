/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Decides from the facts of all hosts whether they can be connected, and which steps each still needs. No I/O. */

#include "setup/connect-facts.h"

#include <netinet/in.h>

/* Each step is taken on all hosts before the next. A host joins with STEP_WRITE_CONF and STEP_SOCKET, so a repeated command still
 * copies what an interrupted one has not. A corosync that runs with another cluster's file is stopped before its files are written. */
typedef enum ConnectStep {
        STEP_APT_GET,
        STEP_DNF,
        STEP_STOP,
        STEP_COPY_FILES, /* see connect-copy.h */
        STEP_MAKE_KEY,
        STEP_COPY_KEY,
        STEP_WRITE_CONF,
        STEP_RELOAD,
        STEP_RESTART_DROPIN,
        STEP_START,
        STEP_SOCKET,
        _STEP_MAX,
} ConnectStep;

typedef struct ConnectHost {
        const char *name, *user; /* the user may be NULL */
        char address[INET6_ADDRSTRLEN]; /* as given, or "" */
        Bytes facts; /* empty if a dry run cannot reach the host, which then counts as new unless it is a member */
        const Node *node;
        bool is_established; /* it is in the cluster already, with fence-virt */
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

/* Both return NULL, or an error message that the caller frees. */

/* Parses [USER@]HOST[=ADDRESS], which it cuts up and borrows. */
char *connect_plan_add_host(ConnectPlan *p, char *argument);
/* May be repeated with further facts. */
char *connect_plan_make(ConnectPlan *p);

/* True if a host has not looked up a name that the plan's corosync.conf has for an address. */
bool connect_plan_lacks_lookup(const ConnectPlan *p, const ConnectHost *h);
/* True if `witness` knows another machine as the node of h. That machine may still run guests. */
bool connect_plan_is_replacement(const ConnectHost *h, const ConnectHost *witness);
/* What STEP_WRITE_CONF writes there. The caller frees it. */
char *connect_plan_conf(const ConnectPlan *p, const ConnectHost *h);

void connect_plan_done(ConnectPlan *p);
