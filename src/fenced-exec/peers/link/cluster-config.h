/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Loads the list of hosts and the key for peer messages, from corosync's configuration or from [Amqp] Hosts=, and this host's IDs. */

#include "conf/conf.h"
#include "conf/corosync-conf.h"
#include "peers/link/message.h"
#include "peers/link/own-uuid.h"
#include "protocol/auth.h"

/* Text for log and error messages. */
typedef struct ClusterKind {
        const char *nodes; /* where the hosts are configured */
        const char *key;
        const char *common; /* what must be identical on all hosts */
} ClusterKind;

extern const ClusterKind cluster_corosync, cluster_amqp;

typedef struct Cluster {
        const ClusterKind *kind;
        HostId me;
        OwnUuid system;
        uint64_t boot; /* boot ID of this host */
        AuthKey *key; /* NULL: no peer can be authenticated */
        Nodes nodes;
} Cluster;

/* Reads the file, and the key from cluster_key_copy() or the credentials directory. That is NULL when only checking a configuration,
 * and no key is loaded then. -EBADMSG: see *ret_error. */
int cluster_load(const char *path, const char *credentials, Cluster **ret, ConfError *ret_error);
/* The same for AMQP, where hosts have only names. key: the shared key, or NULL. Hosts with different lists cannot
 * authenticate each other. */
int cluster_load_amqp(char *const *names, const AuthKey *key, Cluster **ret, ConfError *ret_error);
Cluster *cluster_free(Cluster *c);
DEFINE_CLEANUP(Cluster *, cluster_free)

/* For an invalid node list: only the stored and the live hosts count. NULL if out of memory. */
Cluster *cluster_without_nodes(const ClusterKind *kind, const char *credentials);

/* True if the connections of one cluster can continue in the other, even if its key differs. */
bool cluster_has_same_link(const Cluster *a, const Cluster *b);

/* As root. The key is COROSYNC_KEY if that exists, and else what corosync.conf names in keyfile: or key:. */
int cluster_key_check(ConfError *ret_error);
/* As root: makes the key readable for the executor. No key is not an error here. */
int cluster_key_copy(void);
