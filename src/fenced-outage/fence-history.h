/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Decides which cluster nodes are off. A node that has left may still run its guests; it is off only if it was fenced
 * after it was last a member. Fence events can be reported late, so one that was pending or already recorded when the
 * node rejoined does not count. A partition without quorum cannot know which nodes have rejoined. No I/O. */

#include "ipc/outage-protocol.h"

enum { HISTORY_NODES_MAX = 64 };

/* Pacemaker's view of one node. */
typedef struct FenceStatus {
        uint32_t node; /* corosync node ID */
        bool pending; /* it is being fenced */
        bool off; /* offline and clean */
        uint32_t n; /* number of successful fence events */
        int64_t last_sec; /* time of the last one, on Pacemaker's clock */
        uint64_t ago_usec; /* its age */
        bool manual; /* the last one was stonith_admin --confirm */
        bool requested_here; /* the last one, by this node */
        char rejection[REJECTION_SIZE]; /* see power-agents.h */
} FenceStatus;

typedef struct NodeHistory {
        uint32_t node;
        bool is_member;
        bool settled; /* since it joined, it was seen with no fence pending */
        bool off;
        bool left_cleanly; /* Pacemaker will not fence it */
        uint32_t n_old; /* with old_sec: the events that do not count */
        int64_t old_sec;
        uint64_t left_usec; /* CLOCK_BOOTTIME */
        uint64_t joined_ring, shutdown_ring; /* ignored, but part of the layout of the state file */
} NodeHistory;

typedef struct FenceHistory {
        bool quorate;
        uint64_t ring; /* corosync's increasing ring number */
        uint64_t changed_usec; /* time of the last membership change */
        size_t n;
        NodeHistory list[HISTORY_NODES_MAX];
} FenceHistory;

static inline bool is_among(const uint32_t *nodes, size_t n, uint32_t node) {
        for (size_t i = 0; i < n; i++)
                if (nodes[i] == node)
                        return true;
        return false;
}

/* Records the current membership and quorum. */
void history_set_members(
        FenceHistory *history, const uint32_t *members, size_t n, bool quorate, uint64_t now_usec);

/* Returns true if this proves that the host is off. */
[[nodiscard]] bool history_record_fence(FenceHistory *history, const FenceStatus *f, uint64_t now_usec);

/* Records joins. Without this, history_set_members() would miss a node that left and rejoined at once. */
void history_record_joins(FenceHistory *history, const uint32_t *joined, size_t n);

[[nodiscard]] bool history_is_member(const FenceHistory *history, uint32_t node);
[[nodiscard]] bool history_is_off(const FenceHistory *history, uint32_t node);
/* It is not off, but may be fenced soon. */
[[nodiscard]] bool history_is_pending(const FenceHistory *history, uint32_t node);

/* True if a node's state depends on a further history_record_fence(). */
[[nodiscard]] bool history_needs_poll(const FenceHistory *history);
