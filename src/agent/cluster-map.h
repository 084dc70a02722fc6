/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The nodes as the running corosync has them. corosync.conf may have been edited since, and has names for addresses. No I/O. */

#include "basic/ip-address.h"
#include "conf/corosync-conf.h"

typedef struct ClusterNode {
        uint32_t id; /* 0 if the list has none for it */
        char name[NODE_NAME_SIZE]; /* as Pacemaker has it, or "" if that asks the node itself */
        Address address; /* on the first link. AF_UNSPEC for a name that corosync has not shown resolved */
        bool is_self, has_joined;
} ClusterNode;

typedef struct ClusterMap {
        ClusterNode nodes[NODES_MAX];
        size_t n;
} ClusterMap;

/* For the output of corosync-cmapctl, which is sorted by key. Changes the text. */
ClusterMap cluster_map_parse(char *text);
