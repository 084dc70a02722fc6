/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Protocol between the executor and a relay (fenced-cluster or fenced-amqp), which tracks the other hosts and forwards
 * messages to their executors. The executor connects. Each SOCK_SEQPACKET packet is a LinkHeader, followed by the peer
 * message for LINK_MESSAGE.
 *
 * The relay sends LINK_SELF first, then LINK_JOINED for each other node. When the executor disconnects, the other hosts
 * receive LINK_LEFT. If a packet cannot be delivered to it, the relay disconnects and the executor starts over. */

#include "ipc/ipc.h"

enum { LINK_MESSAGE_MAX = 60000, LINK_REASON_SIZE = 200 };

typedef enum LinkKind : uint32_t {
        LINK_SELF = 1, /* `node` is this host */
        LINK_JOINED, /* the executor of this node can be reached */
        LINK_LEFT, /* `node` 0: no peer is reachable; a reason string may follow */
        LINK_MESSAGE, /* to or from this node */
        LINK_BROKER_IS_LOCAL, /* after the connection to a broker that runs on this host */
        LINK_LEAVING, /* precedes LINK_LEFT if the node has said that it leaves */
        _LINK_MAX,
} LinkKind;

typedef struct LinkHeader {
        IpcHeader ipc;
        LinkKind kind;
        uint32_t node; /* corosync node ID, or node_number() */
} LinkHeader;

static_assert(sizeof(LinkHeader) == 16, "see IPC_VERSION");

static inline LinkHeader link_header(LinkKind kind, uint32_t node) {
        return (LinkHeader){ ipc_header(IPC_LINK, sizeof(LinkHeader) - sizeof(IpcHeader)), kind, node };
}

/* Checks the header of a packet of n bytes, as ipc_check() does. */
static inline int link_check(const LinkHeader *h, size_t n) {
        int r = n < sizeof(h->ipc) ? -EBADMSG : ipc_check(&h->ipc, IPC_LINK, sizeof(*h) - sizeof(h->ipc));

        return r >= 0 && n < sizeof(*h) ? -EBADMSG : r;
}
