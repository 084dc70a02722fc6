/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The nodes about which a peer has disagreed with this host. They are kept so that a peer's silence does not pass for its consent. */

#include "policy/nodes.h"

enum { NODE_DISPUTES_MAX = 1024 }; /* further ones count only while the peer answers */

typedef struct NodeDispute {
        uint32_t peer;
        NodeClaim claim;
} NodeDispute;

/* Zero-initialize. They are about one policy, and end with it. */
typedef struct NodeDisputes {
        NodeDispute *list;
        size_t n;
} NodeDisputes;

void node_disputes_clear(NodeDisputes *disputes);

/* Records the outcome of a comparison, whichever of the two hosts has made the claim. */
void node_disputes_set(NodeDisputes *disputes, const Policy *policy, uint32_t peer, const NodeClaim *claim,
        bool is_disputed);
bool node_disputes_has(
        const NodeDisputes *disputes, const Policy *policy, uint32_t peer, const NodeClaim *claim);
