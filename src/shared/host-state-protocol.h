/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Between the executor and fenced-outage, over SOCK_SEQPACKET: is a host of the cluster certainly off? Each question gets one answer. Later,
 * fenced-outage tells everybody of each host that turns out to be off. */

#include "ipc.h"

typedef struct HostStateQuery {
        uint64_t number; /* not 0. The answer has the same */
        uint32_t node; /* corosync's number of the host */
        /* 1: an administrator says that the host is off; the answer is whether that is believed. Root only */
        uint32_t is_off;
        /* not 0: the host has said goodbye (host-states.h) in this ring of corosync. There is no answer */
        uint64_t goodbye;
} HostStateQuery;

typedef enum HostStateKind {
        HOST_STATE_DOWN = 1, /* it is off, now. Without a question: ask again */
        HOST_STATE_PENDING, /* it may run, but the cluster is about to switch it off */
        HOST_STATE_UNKNOWN, /* it may run, and nobody here switches hosts off */
        HOST_STATE_UP, /* it is in the cluster */
        HOST_STATE_NO_QUORUM, /* this host has lost the majority of its cluster, and cannot know */
        _HOST_STATE_MAX,
} HostStateKind;

typedef struct HostStateReply {
        uint64_t number; /* 0: there was no question */
        uint32_t node;
        uint32_t kind; /* HostStateKind */
} HostStateReply;

static_assert(sizeof(HostStateQuery) == 24, "see IPC_VERSION");
static_assert(sizeof(HostStateReply) == 16, "see IPC_VERSION");
