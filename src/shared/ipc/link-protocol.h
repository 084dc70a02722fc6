/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Between the executor and fenced-cluster, which knows the other hosts of the cluster and carries messages
 * to their executors. The executor connects. Each SOCK_SEQPACKET message is a LinkHeader, with LINK_MESSAGE
 * and the message behind it.
 *
 * fenced-cluster says LINK_SELF first, then LINK_JOINED for each other node. fenced-amqp does the same. When the executor hangs up, the
 * other hosts hear LINK_LEFT. If it misses something, fenced-cluster hangs up, and it has to begin anew. */

#include "ipc.h"

enum { LINK_MESSAGE_MAX = 60000, LINK_REASON_SIZE = 200 };

typedef enum LinkKind {
        LINK_SELF = 1, /* `node` is this host */
        LINK_JOINED, /* the executor of this node can be reached */
        LINK_LEFT, /* `node` 0: nobody can be reached; the reason may follow, as a text */
        LINK_MESSAGE, /* to or from this node */
        _LINK_MAX,
} LinkKind;

typedef struct LinkHeader {
        IpcHeader ipc;
        uint32_t kind; /* LinkKind */
        uint32_t node; /* corosync's number */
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
