/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Decides from the facts of all hosts whether they can be connected, and which steps each still needs. No I/O. */

#include "setup/connect-facts.h"

#include <netinet/in.h>

/* Each step is taken on all hosts before the next. corosync is stopped before its files are written, so that after an
 * interruption a running corosync has the configuration that is on disk. */
typedef enum ConnectStep {
        STEP_APT_GET,
        STEP_DNF,
        STEP_STOP,
        STEP_MAKE_KEY,
        STEP_COPY_KEY,
        STEP_WRITE_CONF,
        STEP_START,
        STEP_SOCKET,
        _STEP_MAX,
} ConnectStep;

typedef struct ConnectHost {
        const char *name;
        char address[INET6_ADDRSTRLEN]; /* as given, or "" */
        Bytes facts; /* empty if a dry run cannot reach the host, which then counts as new */
        const Node *node;
        bool needs[_STEP_MAX];
} ConnectHost;

typedef struct ConnectPlan {
        ConnectHost hosts[NODES_MAX];
        size_t n;
        char *conf; /* the new corosync.conf, or that of the existing cluster */
        Nodes nodes; /* in it */
        size_t key_host; /* the host that has the key, or makes it */
} ConnectPlan;

/* Both return NULL, or an error message that the caller frees. */

/* Parses HOST[=ADDRESS], which it cuts in two and borrows. */
char *connect_plan_add_host(ConnectPlan *p, char *argument);
char *connect_plan_make(ConnectPlan *p);

void connect_plan_done(ConnectPlan *p);
