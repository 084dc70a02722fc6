/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Decides which requester may do what to which domain. A policy is loaded from groups.d/NAME.conf and Never= in
 * fence-virt.conf, and is then immutable. Without any group file, Default= decides.
 *
 *   [Group]
 *   Members=web1 4dea22b3-1d52-d8f3-2516-782e98ab3fa0   names and UUIDs of domains
 *   Members=metadata:web                                domains with this label in their metadata
 *   Sources=key:default 192.168.122.0/24 cid:3          who may act on the members
 *   Actions=off on reboot status list                   default: all of these
 *   Nodes=web1=node1                                    their names in the guests' cluster: nodes.h
 *
 * A requester must match one of the Sources=, unless its own domain is verified and is a member. */

#include "conf/conf-list.h"
#include "conf/labels.h"
#include "policy/requester.h"
#include "protocol/action.h"

#include <stdio.h>

enum { POLICY_GROUPS_MAX = 4096, POLICY_ENTRIES_MAX = 65536 };

typedef struct Policy Policy;

typedef enum PolicyDefault { POLICY_DEFAULT_DENY = 0, POLICY_DEFAULT_ALLOW } PolicyDefault;

typedef enum Verdict { VERDICT_DENY = 0, VERDICT_ALLOW } Verdict;

/* Unknown fields are "", never NULL. labels: see labels.h. */
typedef struct PolicyDomain {
        const char *name, *uuid, *labels;
} PolicyDomain;

/* The reason for a verdict, for the journal, and the deciding group ("" for none). */
typedef struct Reason {
        char group[64];
        char text[192];
        bool by_labels_flaw; /* denied only because the labels may be incomplete */
        bool by_never; /* denied by Never=, also in that case */
        bool by_nodes; /* the node's name does not lead to that domain alone; see nodes.h */
        PolicyDomain domain; /* the argument of policy_check(), borrowed; otherwise all NULL */
} Reason;

/* Skipping is only for learning which domains are members. Never authorize with such a policy. */
typedef enum InvalidGroups { INVALID_GROUPS_FAIL = 0, INVALID_GROUPS_SKIP } InvalidGroups;

/* Reads all group files. If any is invalid, returns -EBADMSG and sets *ret_error; the caller keeps its old policy. A
 * missing directory means no groups. never: words that policy_check_member_word() accepts, or NULL. */
int policy_load(const char *groups_dir, PolicyDefault policy_default, char *const *never,
        InvalidGroups invalid, Policy **ret, ConfError *ret_error);

typedef struct GroupText {
        const char *name, *path, *text;
} GroupText;

/* The same for groups that are in memory. No I/O. */
int policy_parse(const GroupText *groups, size_t n_groups, PolicyDefault policy_default, char *const *never,
        Policy **ret, ConfError *ret_error);

/* Reads GATE_FENCEABLE (gate.h) as a policy that can fence the same domains. Skips invalid lines. */
int policy_parse_fenceable(const char *text, Policy **ret);

/* Also protects these words, which policy_next_never() does not report. Call it before the policy is used. */
int policy_add_never_aliases(Policy *p, char *const *words);

/* A session keeps the policy it started with, because that policy must allow the action too. */
Policy *policy_ref(Policy *p);
Policy *policy_unref(Policy *p);
DEFINE_CLEANUP(Policy *, policy_unref)

/* Validates a word of Members= or Never=. Sets *reason with -EINVAL. */
[[nodiscard]] int policy_check_member_word(const char *word, const char **reason);

typedef enum GroupKey {
        GROUP_MEMBERS,
        GROUP_SOURCES,
        GROUP_ACTIONS,
        GROUP_NODES,
        GROUP_ALLOW_ABSENT,
        _GROUP_KEY_MAX
} GroupKey;

const char *group_key_name(GroupKey key);

/* Appends the words of a group file, split as policy_load() does it, to the list of their key. It includes invalid words, so
 * that they can be removed, and logs nothing. Returns 0, -ENOMEM, or -EBADMSG for a syntax error. */
int policy_read_group(const char *path, const char *text, size_t size,
        ConfWords words[static _GROUP_KEY_MAX], ConfError *ret_error);

/* The matching of policy_check() for a single word, as it is written in Members= or Never=. */
[[nodiscard]] bool policy_word_matches(const char *word, const PolicyDomain *domain);
[[nodiscard]] bool policy_word_is_label(const char *word);
/* True if the word is a label, and the domain's labels are not known completely. */
[[nodiscard]] bool policy_label_may_match(const char *word, const PolicyDomain *domain);
/* The same matching for a word of Sources=. Returns 1, 0 (also for an invalid word) or -ENOMEM. */
int policy_source_matches(const char *word, const Requester *requester);

size_t policy_n_groups(const Policy *p);

/* Iterates over the keys in Sources= and their groups. Start with *i = 0; returns false at the end. */
bool policy_next_key(const Policy *p, size_t *i, const char **ret_key, const char **ret_group);

/* The same for members given by name rather than by UUID or label. */
bool policy_next_member(const Policy *p, size_t *i, const char **ret_name, const char **ret_group);

/* Finds the entries of Never= that protect nothing. Allocate policy_n_never() flags, all false, and mark every domain.
 * policy_next_never() then iterates over the unmarked entries, or over all if matched is NULL; start with *i = 0. An
 * entry is a name, a UUID or "metadata:LABEL"; the domains need labels if policy_uses_labels(). */
size_t policy_n_never(const Policy *p);
void policy_mark_never(const Policy *p, const PolicyDomain *domain, bool *matched);
bool policy_next_never(const Policy *p, const bool *matched, size_t *i, const char **ret_entry);

/* If the policy uses no labels, they need not be fetched from the hypervisors. */
[[nodiscard]] bool policy_uses_labels(const Policy *p);

/* True if Sources= of any group has an address or a network. */
[[nodiscard]] bool policy_uses_addresses(const Policy *p);

/* Decides whether the requester may perform this action on this domain.
 *
 * Resolve the target first. If no such domain exists, pass the guest's text as name or UUID. A member matches by UUID
 * (case-insensitive), exact name or exact label. A name that looks like a UUID or starts with "metadata:" is ignored.
 *
 * Null is always allowed. Monitor is allowed if the requester could power off or reboot any domain, so that a cluster
 * learns early that it cannot fence. Every action but null needs a key or a verified domain, regardless of the address
 * and Default=. policy_check_requester() applies first, with the same reason, then Never=, then the groups.
 *
 * ret_reason may be NULL. */
[[nodiscard]] Verdict policy_check(const Policy *p, const Requester *requester, Action action,
        const PolicyDomain *domain, Reason *ret_reason);

/* Whether the requester could be allowed this action on any domain. Call it before resolving the target. */
[[nodiscard]] Verdict policy_check_requester(
        const Policy *p, const Requester *requester, Action action, Reason *ret_reason);

typedef struct PolicyGroupSet {
        uint64_t bits[POLICY_GROUPS_MAX / 64];
} PolicyGroupSet;

static inline bool policy_group_set_has(const PolicyGroupSet *set, size_t group) {
        return set->bits[group / 64] >> group % 64 & 1;
}

static inline void policy_group_set_add(PolicyGroupSet *set, size_t group) {
        set->bits[group / 64] |= UINT64_C(1) << group % 64;
}

[[nodiscard]] bool policy_groups_overlap(const Policy *p, const PolicyGroupSet *a, const PolicyGroupSet *b);

/* The groups of a domain, and an iterator over their names. Start with *i = 0; returns false at the end. */
PolicyGroupSet policy_groups_of(const Policy *p, const PolicyDomain *domain);
bool policy_next_group(const Policy *p, const PolicyGroupSet *groups, size_t *i, const char **ret_group);

/* True if the domain is in any group or covered by Default=allow. */
[[nodiscard]] bool policy_has_member(const Policy *p, const PolicyDomain *domain);

/* True if Never= names the domain, or names any label while the domain's labels have a flaw. */
[[nodiscard]] bool policy_protects(const Policy *p, const PolicyDomain *domain);

/* True if any requester could be allowed to power off or reboot this domain. */
[[nodiscard]] bool policy_is_fenceable(const Policy *p, const PolicyDomain *domain);

/* The requester's part of policy_check(), cached for checking many domains. Borrows the policy. */
typedef struct PolicyScope {
        const Policy *policy;
        Action action;
        Verdict verdict; /* of policy_check_requester() */
        PolicyGroupSet sources; /* the groups whose members the requester may act on */
} PolicyScope;

void policy_scope(const Policy *p, const Requester *requester, Action action, PolicyScope *ret);

/* Gives the same verdict as policy_check(). */
[[nodiscard]] Verdict policy_scope_check(const PolicyScope *s, const PolicyDomain *domain);

/* Iterates over all entries of Members=: names, UUIDs and labels. Start with *i = 0; returns false at the end. */
bool policy_next_entry(const Policy *p, size_t *i, const char **ret_entry, const char **ret_group);

/* True if AllowAbsent= of the group has this entry: the member may be on a host that is not connected to this one. */
[[nodiscard]] bool policy_allows_absent(const Policy *p, const char *group, const char *entry);

/* True if AllowAbsent= of any group has this domain. Its labels are not known, so any label there counts. */
[[nodiscard]] bool policy_may_be_absent(const Policy *p, const char *name, const char *uuid);

/* 32 hex digits are listed as a UUID, but match a name too. Returns them as written in the group, or NULL. */
const char *policy_name_reading(const Policy *p, const char *group, const char *uuid);

typedef struct GroupSummary {
        const char *name; /* borrowed from the policy */
        /* Of the members, sources and actions; independent of their order and spelling. Peers compare it, see
         * docs/internals/peer-protocol.md. */
        uint64_t digest;
        bool has_network_sources; /* keys and addresses */
        bool has_guest_sources; /* UUIDs and CIDs */
} GroupSummary;

/* Returns policy_n_groups() entries, which the caller frees. NULL if out of memory. */
GroupSummary *policy_summarize(const Policy *p);

/* Identifies a group between peers. */
uint32_t group_name_hash(const char *name);
