/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Whether each member of a group has a requester whose requests would count. */

#include "health/rules/identity.h"
#include "problems/problem.h"

typedef enum RequesterState {
        REQUESTERS_SUFFICE = 0,
        REQUESTERS_NEED_PEER, /* they may ask another host, whose listeners this one cannot see */
        REQUESTERS_LACKING,
} RequesterState;

typedef struct Requesters {
        RequesterState state;
        const MemberFacts *asker; /* the only member that can ask, or NULL */
        const MemberFacts *mute; /* the first that cannot, or NULL */
} Requesters;

/* For the group of the member at this index, which is its first. with_peers: by the verdicts of the other hosts. */
Requesters requesters_find(const HostFacts *f, size_t first, bool with_peers);

/* True if none of them could fence this member of the group. */
static inline bool requesters_miss(const Requesters *requesters, const MemberFacts *member) {
        return requesters->state == REQUESTERS_LACKING &&
               (!requesters->asker || requesters->asker == member);
}

/* True if the group accepts only the requests that identify a member, as things are on this host. */
bool group_needs_identity(const HostFacts *f, const HealthGroup *group);

/* Adds the failures that only the verdicts together show, unless a host has reported them. */
void requesters_judge_site(const HostFacts *f, Problems *all);
