/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/node-disputes.h"

void node_disputes_clear(NodeDisputes *disputes) {
        free(disputes->list);
        *disputes = (NodeDisputes){};
}

/* Another cluster may have a node of the same name. */
static bool is_same_node(const Policy *policy, const NodeClaim *a, const NodeClaim *b) {
        if (strcasecmp(a->node, b->node) != 0)
                return false;
        const NodeNames of_a = node_names_for(policy, &a->requester),
                        of_b = node_names_for(policy, &b->requester);
        return node_names_equal(&of_a, &of_b);
}

static NodeDispute *find_dispute(
        const NodeDisputes *disputes, const Policy *policy, uint32_t peer, const NodeClaim *claim) {
        for (size_t i = 0; i < disputes->n; i++)
                if (disputes->list[i].peer == peer && is_same_node(policy, &disputes->list[i].claim, claim))
                        return &disputes->list[i];
        return NULL;
}

bool node_disputes_has(
        const NodeDisputes *disputes, const Policy *policy, uint32_t peer, const NodeClaim *claim) {
        return find_dispute(disputes, policy, peer, claim);
}

void node_disputes_set(NodeDisputes *disputes, const Policy *policy, uint32_t peer, const NodeClaim *claim,
        bool is_disputed) {
        NodeDispute *known = find_dispute(disputes, policy, peer, claim);

        if (known && !is_disputed)
                *known = disputes->list[--disputes->n];
        if (known || !is_disputed || disputes->n == NODE_DISPUTES_MAX)
                return;
        NodeDispute *list = reallocarray(disputes->list, disputes->n + 1, sizeof(*list));
        if (!list)
                return;
        list[disputes->n++] = (NodeDispute){ peer, *claim };
        disputes->list = list;
}
