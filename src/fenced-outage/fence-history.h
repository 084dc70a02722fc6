/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Which hosts of the cluster are off? One that has left may still run its guests. It is off when it was fenced after we had seen it for the last
 * time. A fencing that was under way when the host came back, or that is in the history since then, says nothing about the host that is back: such
 * news can be late. And who is not part of the majority cannot know who is back.
 *
 * A host that shuts down can say goodbye: no guest runs there any more, and none starts before the next boot. Then it is off as soon as it has left.
 * That is late news, too, if it was said before the host came for the last time. Pure. */

#include "outage-protocol.h"

enum { HISTORY_NODES_MAX = 64 };

/* What the one who fences hosts says about one of them. */
typedef struct Fencing {
        uint32_t node; /* corosync's number */
        bool pending; /* it is being fenced */
        bool off; /* it is taken for off */
        uint32_t n; /* so often it was fenced */
        int64_t last_sec; /* the last time. By the clock of the one who says so */
        uint64_t ago_usec; /* the same */
        bool manual; /* the last one was stonith_admin --confirm */
        bool requested_here; /* the last one, by this node */
        char rejection[REJECTION_SIZE]; /* see power-agents.h */
} Fencing;

typedef struct NodeHistory {
        uint32_t node;
        bool is_member;
        bool settled; /* since it came, there was a moment at which it was not being fenced */
        bool off;
        bool left_in_peace; /* nobody will fence it */
        uint32_t n_old; /* what had happened until then */
        int64_t old_sec;
        uint64_t left_usec; /* CLOCK_BOOTTIME */
        uint64_t came; /* in this ring. UINT64_MAX: it may have been back since we saw it */
        uint64_t goodbye; /* said in this ring; 0: never */
} NodeHistory;

typedef struct FenceHistory {
        bool quorate;
        uint64_t ring; /* of corosync. Each new one has a higher number. Set it before history_see() */
        uint64_t changed_usec; /* when somebody came or went */
        size_t n;
        NodeHistory list[HISTORY_NODES_MAX];
} FenceHistory;

/* Who is a member now, and whether these are the majority. */
void history_see(FenceHistory *o, const uint32_t *members, size_t n, bool quorate, uint64_t now_usec);

/* Returns true if this proves that the host is off. */
bool history_hear(FenceHistory *o, const Fencing *f, uint64_t now_usec);

/* This host has said goodbye in that ring. Returns true if it is off now: it may still be a member. */
bool history_hear_goodbye(FenceHistory *o, uint32_t node, uint64_t ring);

/* These have come. Without this, history_see() would miss that a host was away for a moment. */
void history_meet(FenceHistory *o, const uint32_t *joined, size_t n);

bool history_is_member(const FenceHistory *o, uint32_t node);
bool history_is_off(const FenceHistory *o, uint32_t node);
/* It is not off, but may be fenced soon. */
bool history_is_pending(const FenceHistory *o, uint32_t node);

/* Is there anything that only history_hear() can tell? */
bool history_wants_to_hear(const FenceHistory *o);
