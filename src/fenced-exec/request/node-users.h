/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Which clusters name nodes instead of domains. Two clusters with maps may well have the same node names, so only the former need names that
 * can be translated. The requesters with the same groups count as one cluster, for which the last of them stands. */

#include "policy/nodes.h"
#include "state/directories.h"

enum { NODE_USERS_MAX = 256 }; /* beyond this, the last entry is replaced */

/* Zero-initialize. */
typedef struct NodeUsers {
        StateDir dir; /* of the file; may be DIR_NONE */
        Requester *list;
        size_t n;
        bool is_saved; /* the last write has succeeded */
} NodeUsers;

/* The file lets them outlast a restart. After a boot, the next monitor of each fence device brings them back. */
void node_users_load(NodeUsers *users, StateDir dir);
void node_users_done(NodeUsers *users);

void node_users_add(NodeUsers *users, const Policy *policy, const Requester *requester);
/* For a monitor without node names: the device of this very requester no longer has them. */
void node_users_remove(NodeUsers *users, const Requester *requester);
