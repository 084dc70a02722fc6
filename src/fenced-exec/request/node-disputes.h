/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The nodes about which a peer has disagreed with this host, kept so that its silence does not pass for consent. A dispute is about this
 * host's translation of the node, and does not apply to another one. Each is a marker in NODE_DISPUTES_DIR, which outlasts a restart. */

#include "policy/nodes.h"

/* Records the outcome of a comparison, whichever of the two hosts has made the claim. */
void node_dispute_set(const Policy *policy, uint32_t peer, const NodeClaim *claim, bool is_disputed);
[[nodiscard]] bool node_dispute_exists(const Policy *policy, uint32_t peer, const NodeClaim *claim);
