/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The internals of Policy, for policy.c, policy-file.c, requester.c, tests and the fuzzer only.
 *
 * A policy is tables of strings, each stored with the group that it came from:
 *
 *   members   Members=   "web1", a UUID, "metadata:LABEL"
 *   sources   Sources=   "key:NAME", "cid:N", "192.168.122.0/24", a UUID
 *   never     Never=     as members, without groups
 *   absent    AllowAbsent=, as members
 *   nodes     Nodes=     the domain, as members. Each entry also has its node
 *
 * Strings are canonical (UUIDs in lower case, addresses as networks), so a lookup is a string comparison. An address is
 * looked up once for each prefix length that occurs in the policy. */

#include "policy/policy.h"
#include "protocol/wire.h"

#include <netinet/in.h>

#define POLICY_KEY "key:"

enum {
        POLICY_NAME_MAX = 63, /* bytes in the name of a group or a key, and in a label */
        /* fits any entry except a domain name */
        POLICY_TEXT_SIZE = sizeof(LABEL_PREFIX) + POLICY_NAME_MAX,
};

typedef struct PolicyEntry {
        char *text;
        char *node; /* in `nodes` only */
        uint32_t group;
        bool alias; /* another reading of what was written: it matches, but is neither counted nor reported */

        /* set by policy_sort() */
        uint64_t head; /* the first 8 bytes of the text: most comparisons need no more */
        bool again; /* the previous entry has the same text */
} PolicyEntry;

typedef struct PolicyTable {
        PolicyEntry *entries;
        size_t n;
} PolicyTable;

typedef struct PolicyGroup {
        char name[POLICY_NAME_MAX + 1];
        unsigned actions; /* 1 << Action */
} PolicyGroup;

struct Policy {
        unsigned n_ref;
        PolicyDefault policy_default;
        PolicyGroup *groups;
        size_t n_groups;
        PolicyTable members, sources, never, absent, nodes;
        size_t n_written; /* entries of all tables, without aliases */
        bool uses_labels, never_has_labels;
        bool prefix_used[32 + 1], prefix6_used[128 + 1];
};

/* Formats the address masked to `bits`, like "192.168.122.0/24". */
void policy_network_text(
        int family, const uint8_t address[static 16], unsigned bits, char ret[static POLICY_TEXT_SIZE]);

/* Copies a UUID in lower case. Both may be the same buffer. */
void policy_uuid_text(const char *uuid, char ret[static WIRE_UUID_SIZE + 1]);

/* The entry for a word of Members= or Never=: the word itself, or the buffer. In that case, the word is an alias. */
const char *policy_member_text(const char *word, char buffer[static WIRE_UUID_SIZE + 1]);

/* policy_word_matches() for an alias, which has no further reading. */
bool policy_alias_matches(const char *word, const PolicyDomain *domain);

/* Calls `visit` for each entry that matches the domain. */
typedef void (*PolicyVisitor)(const PolicyEntry *entry, void *userdata);
void policy_table_visit(
        const PolicyTable *t, const PolicyDomain *domain, PolicyVisitor visit, void *userdata);

/* Adds the groups on whose members the requester may act. */
void policy_add_groups_of_requester(const Policy *p, const Requester *requester, PolicyGroupSet *groups);

/* Takes decimal digits only, and only CIDs that a guest can have. */
bool policy_parse_cid(const char *number, uint32_t *ret);

/* To build a policy, create it, add groups and Never= entries, then sort it. */
Policy *policy_new(PolicyDefault policy_default);

/* Adds a word of Never=. -EINVAL or -E2BIG with a reason, or -ENOMEM. */
int policy_add_never(Policy *p, const char *word, const char **reason);

/* Adds a group. Reads the file at `path` if text is NULL; otherwise `path` is for messages only.
 * Returns 0, -EBADMSG or -ENOMEM. */
int policy_parse_group(
        Policy *p, const char *name, const char *path, const char *text, size_t size, ConfError *ret_error);

void policy_sort(Policy *p);
