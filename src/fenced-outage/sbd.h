/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Pacemaker reports a fence by sbd as successful after a timeout, whether or not sbd runs on the target. sbd stops with
 * corosync and disarms the watchdog, and the guests run on. So such a fence counts only if sbd ran on the node during its
 * last membership, and the node was lost instead of stopped. No I/O. */

#include "pacemaker.h"

/* The values are part of the state file. */
typedef enum SbdState : uint8_t {
        SBD_UNKNOWN = 0,
        SBD_RUNNING,
        /* Running, but missing from the last sample. corosync updates the group before it reports that a node has left. */
        SBD_MISSED_ONCE,
        SBD_LOST_RUNNING, /* the node failed while sbd ran */
} SbdState;

typedef struct SbdEvidence {
        SbdState states[HISTORY_NODES_MAX]; /* in the order of FenceHistory.list */
} SbdEvidence;

/* Forgets the nodes that have joined. */
void sbd_record_joins(SbdEvidence *e, const FenceHistory *history, const uint32_t *joined, size_t n);

/* Call after history_set_members(). Without quorum, an absent node may rejoin and stop unnoticed. */
void sbd_record_quorum(SbdEvidence *e, const FenceHistory *history);

/* Records on which members sbd runs now. */
void sbd_record_sample(SbdEvidence *e, const FenceHistory *history, const uint32_t *running, size_t n);

/* Records Pacemaker's view of a node, and sets its rejection if it depends on sbd without evidence. Call before
 * history_record_fence(). Returns true if the node is a member that should be sampled again soon. */
[[nodiscard]] bool sbd_check(
        SbdEvidence *e, const FenceHistory *history, NodeStatus *status, uint64_t now_usec);
