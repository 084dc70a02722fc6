/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The extension field with which a host describes its groups to a peer (docs/peer-protocol.md). No I/O. */

#include "peers/message.h"
#include "policy/policy.h"

typedef struct GroupDigest {
        uint32_t name; /* group_name_hash() */
        uint64_t digest;
} GroupDigest;

typedef struct GroupDigests {
        GroupDigest *list; /* sorted by name. NULL if the peer has sent none, as older releases do */
        size_t n;
} GroupDigests;

/* Appends nothing if out of memory. */
void group_digests_put(PeerMessage *m, const Policy *p);

/* Replaces *digests, with none if the field is absent or malformed. The owner frees the list. */
void group_digests_get(PeerMessage *m, GroupDigests *digests);

/* NULL if the peer has no such group. */
const GroupDigest *group_digests_find(const GroupDigests *digests, const char *group);
