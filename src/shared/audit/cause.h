/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Why a request has not succeeded: FENCE_CAUSE of fence-virt-journal(7). The status has a cure for each, see health/rules/requests.c. */

typedef enum FenceCause {
        FENCE_CAUSE_NONE = 0,

        /* Refused or cancelled in the handshake */
        FENCE_CAUSE_UNKNOWN_KEY,
        FENCE_CAUSE_DIFFERENT_KEY,
        FENCE_CAUSE_WEAK_HASH,
        FENCE_CAUSE_NOT_LOCAL,
        FENCE_CAUSE_NO_CHALLENGE,

        /* Denied */
        FENCE_CAUSE_NO_GROUP,
        FENCE_CAUSE_NO_ACTION,
        FENCE_CAUSE_PROTECTED,
        FENCE_CAUSE_UNKNOWN_NODE,
        FENCE_CAUSE_UNKNOWN_DOMAIN,
        FENCE_CAUSE_NODE_CONFLICT,
        FENCE_CAUSE_RATE_LIMIT,

        /* Failed */
        FENCE_CAUSE_UNIDENTIFIED,
        FENCE_CAUSE_NOT_FOUND,
        FENCE_CAUSE_AMBIGUOUS,
        FENCE_CAUSE_DISPUTED,
        FENCE_CAUSE_WRONG_NODE,
        FENCE_CAUSE_UNREACHABLE,
        FENCE_CAUSE_UNPROVEN,
        FENCE_CAUSE_OPERATION,
        FENCE_CAUSE_BUSY,
        FENCE_CAUSE_TIMEOUT,
        FENCE_CAUSE_REQUESTER_FENCED,
        _FENCE_CAUSE_MAX,
} FenceCause;

/* NULL for FENCE_CAUSE_NONE. */
extern const char *const fence_cause_names[_FENCE_CAUSE_MAX];
