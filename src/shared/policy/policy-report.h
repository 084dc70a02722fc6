/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Describes a policy for the health model. */

#include "policy/policy.h"

/* Iterates over all entries of Members=: names, UUIDs and labels. Start with *i = 0; returns false at the end. */
bool policy_next_entry(const Policy *p, size_t *i, const char **ret_entry, const char **ret_group);

/* 32 hex digits are listed as a UUID, but match a name too. Returns them as written in the group, or NULL. */
const char *policy_name_reading(const Policy *p, const char *group, const char *uuid);

typedef struct GroupSummary {
        const char *name; /* borrowed from the policy */
        /* Of the members, sources and actions; independent of their order and spelling. Peers compare it, see
         * docs/peer-protocol.md. */
        uint64_t digest;
        bool has_network_sources; /* keys and addresses */
        bool has_guest_sources; /* UUIDs and CIDs */
} GroupSummary;

/* Returns policy_n_groups() entries, which the caller frees. NULL if out of memory. */
GroupSummary *policy_summarize(const Policy *p);

/* Identifies a group between peers. */
uint32_t group_name_hash(const char *name);
