/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Decides from the facts of all hosts whether they can be connected, and which steps each still needs. No I/O. */

#include "setup/site.h"

#include <netinet/in.h>

/* What "connect" needs to know about a host, as lines of KEY=VALUE. A key may be repeated.
 *
 *   machine, hostname   its machine ID and hostname
 *   address             an address of its own, other than loopback and link-local ones
 *   resolves:NAME       an address that one of the names has there
 *   has                 "fence-virt", "corosync"; else "apt-get" or "dnf" if that can install corosync;
 *                       "conf" for a corosync.conf, and "stock-conf" if that is the distribution's
 *   conf                a line of corosync.conf
 *   key                 corosync's key, in base64
 *   active, enabled     a unit
 *   other-backend       a file or setting that selects another backend
 *   invalid             an error in fence-virt's configuration
 */

#define COROSYNC_AUTHKEY "/etc/corosync/authkey"
#define CLUSTER_UNIT     "fence-virt-cluster.socket"

/* These take empty facts, too. */
bool facts_have(Bytes facts, const char *key, const char *value);
/* The value of the index'th line with this key, or NULL. The caller frees it. */
char *facts_get(Bytes facts, const char *key, size_t index);
/* The value of "key"; empty if there is none. */
Bytes facts_key(Bytes facts);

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
