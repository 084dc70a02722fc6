/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Protocol between the executor and fenced-outage, over SOCK_SEQPACKET: corosync's membership, and which nodes
 * Pacemaker has powered off. Each query gets one reply. On a change, fenced-outage sends a reply with serial 0, and the
 * executor queries again. */

#include "ipc/ipc.h"

enum { OUTAGE_NODES_MAX = 64, POWER_AGENTS_SIZE = 1024, REJECTION_SIZE = 199 };

typedef struct OutageQuery {
        uint64_t serial;
        uint32_t local_node;
        uint32_t urgent; /* 1: a request or the start gate is waiting, so poll Pacemaker now */
        char power_agents[POWER_AGENTS_SIZE]; /* [Cluster] PowerAgents=, one on each line */
} OutageQuery;

typedef enum OutageKind : uint32_t {
        OUTAGE_ABSENT = 0,
        OUTAGE_MEMBER,
        OUTAGE_PENDING, /* absent, and Pacemaker is expected to fence it */
        OUTAGE_FENCED, /* since it was last a member */
} OutageKind;

typedef enum OutageMethod : uint8_t {
        OUTAGE_METHOD_UNKNOWN = 0, /* Pacemaker does not run, or cannot be read */
        OUTAGE_METHOD_ANY, /* it may have a way to fence the node */
        OUTAGE_METHOD_NONE,
} OutageMethod;

typedef struct OutageNode {
        uint32_t node;
        OutageKind kind;
        char rejection[REJECTION_SIZE]; /* why its fence devices do not prove a power cut, or "" */
        OutageMethod method;
} OutageNode;

typedef struct OutageReply {
        uint64_t serial, ring;
        uint32_t quorate, n;
        OutageNode nodes[OUTAGE_NODES_MAX];
} OutageReply;

static_assert(sizeof(OutageQuery) == 1040, "see IPC_VERSION");
static_assert(sizeof(OutageReply) == 13336, "see IPC_VERSION");
