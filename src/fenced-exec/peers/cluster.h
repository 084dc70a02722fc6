/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The hosts that ask each other, and the key of their messages: what corosync's configuration says, or [Amqp] Hosts=. */

#include "auth.h"
#include "corosync-conf.h"
#include "peers/message.h"

/* For messages. */
typedef struct ClusterKind {
        const char *nodes; /* where the hosts are named */
        const char *common; /* what all hosts must have in common */
} ClusterKind;

extern const ClusterKind cluster_corosync, cluster_amqp;

typedef struct Cluster {
        const ClusterKind *kind;
        HostId me;
        uint64_t boot; /* of this host; another one after each boot */
        AuthKey *key; /* NULL: nobody can be believed */
        Nodes nodes;
} Cluster;

/* Reads the file, and the key in the directory of credentials. Without such a directory there is no key:
 * that is how a configuration is checked. -EBADMSG: *ret_error says what to do. */
int cluster_load(const char *path, const char *credentials, Cluster **ret, ConfError *ret_error);
/* The same for hosts that have only names. key: what they have in common; NULL: there is none. Hosts that do not agree about the list do not
 * believe each other. */
int cluster_load_amqp(char *const *names, const AuthKey *key, Cluster **ret, ConfError *ret_error);
Cluster *cluster_free(Cluster *c);
DEFINE_CLEANUP(Cluster *, cluster_free)

/* For an invalid node list: only the stored and the live hosts count. NULL: no memory. */
Cluster *cluster_without_nodes(const ClusterKind *kind, const char *credentials);

/* Are transport and key the same? */
bool cluster_has_same_link(const Cluster *a, const Cluster *b);
