/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The nodes as the running corosync has them. corosync.conf may have been edited since, and has names for addresses. No I/O. */

#include "basic/ip-address.h"
#include "conf/corosync-conf.h"

typedef struct ClusterNode {
        uint32_t id; /* 0 if the list has none for it */
        char name[NODE_NAME_SIZE]; /* as Pacemaker has it, or "" if that asks the node itself */
        Address address; /* on the first link. AF_UNSPEC if that is down, or for a name that corosync has not shown resolved */
        bool is_self, has_joined;
} ClusterNode;

typedef struct ClusterMap {
        ClusterNode nodes[NODES_MAX];
        size_t n;
        uint32_t token_msec; /* the token timeout */
        unsigned
                age_sec; /* each node that has joined was alive within this time. 0: unknown, or the token has stopped */
        bool lacks_fencing; /* stonith-enabled=false */
} ClusterMap;

/* For the output of corosync-cmapctl, which is sorted by key. Changes the text. */
ClusterMap cluster_map_parse(char *text);

#define CIB_XPATH "/cib/configuration/nodes/node | /cib/configuration/crm_config//nvpair"

/* For the output of cibadmin about that path. Pacemaker's names replace those of corosync. */
void cluster_map_take_cib(ClusterMap *map, const char *xml);

#define TOKEN_STATISTIC "stats.srp.time_since_token_last_received"
#define STALL_STATISTIC "stats.schedmiss.0.timestamp"

/* For the output of corosync-cmapctl about those keys and the links, which must be older than the map. Changes the text. now_msec: CLOCK_REALTIME. */
void cluster_map_take_statistics(ClusterMap *map, char *text, uint64_t now_msec);
