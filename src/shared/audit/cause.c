/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "audit/cause.h"

const char *const fence_cause_names[_FENCE_CAUSE_MAX] = {
        [FENCE_CAUSE_UNKNOWN_KEY] = "unknown-key",
        [FENCE_CAUSE_DIFFERENT_KEY] = "different-key",
        [FENCE_CAUSE_WEAK_HASH] = "weak-hash",
        [FENCE_CAUSE_NOT_LOCAL] = "not-local",
        [FENCE_CAUSE_NO_CHALLENGE] = "no-challenge",
        [FENCE_CAUSE_NO_GROUP] = "no-group",
        [FENCE_CAUSE_NO_ACTION] = "no-action",
        [FENCE_CAUSE_PROTECTED] = "protected",
        [FENCE_CAUSE_UNKNOWN_NODE] = "unknown-node",
        [FENCE_CAUSE_UNKNOWN_DOMAIN] = "unknown-domain",
        [FENCE_CAUSE_NODE_CONFLICT] = "node-conflict",
        [FENCE_CAUSE_RATE_LIMIT] = "rate-limit",
        [FENCE_CAUSE_UNIDENTIFIED] = "unidentified",
        [FENCE_CAUSE_NOT_FOUND] = "not-found",
        [FENCE_CAUSE_AMBIGUOUS] = "ambiguous",
        [FENCE_CAUSE_DISPUTED] = "disputed",
        [FENCE_CAUSE_WRONG_NODE] = "wrong-node",
        [FENCE_CAUSE_UNREACHABLE] = "unreachable",
        [FENCE_CAUSE_UNPROVEN] = "unproven",
        [FENCE_CAUSE_OPERATION] = "operation",
        [FENCE_CAUSE_BUSY] = "busy",
        [FENCE_CAUSE_TIMEOUT] = "timeout",
        [FENCE_CAUSE_REQUESTER_FENCED] = "requester-fenced",
};
