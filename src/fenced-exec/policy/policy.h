/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Who may do what to which domain. A policy is read once, from groups.d/NAME.conf and from Never=
 * in fence-virt.conf. After that it never changes. Without any group file, Default= decides.
 *
 *   [Group]
 *   Members=web1 4dea22b3-1d52-d8f3-2516-782e98ab3fa0   names and UUIDs of domains
 *   Members=metadata:web                                domains with this label in their metadata
 *   Sources=key:default 192.168.122.0/24 cid:3          who may act on the members
 *   Actions=off on reboot status list                   default: all of these
 *
 * A requester needs to match one of the Sources=. A requester whose own domain is proven and is a
 * member matches without them. */

#include "action.h"
#include "base.h"
#include "conf.h"
#include "policy/requester.h"

#include <stdio.h>

enum { POLICY_GROUPS_MAX = 4096, POLICY_ENTRIES_MAX = 65536 };

typedef struct Policy Policy;

typedef enum PolicyDefault { POLICY_DEFAULT_DENY = 0, POLICY_DEFAULT_ALLOW } PolicyDefault;

typedef enum Verdict { VERDICT_DENY = 0, VERDICT_ALLOW } Verdict;

/* What is known of a domain. Unknown texts are "", never NULL. Single blanks separate labels. */
typedef struct PolicyDomain {
        const char *name, *uuid, *labels;
} PolicyDomain;

/* Why, in one sentence for the journal, and which group decided ("" for none). */
typedef struct Reason {
        char group[64];
        char text[192];
} Reason;

/* Reads all group files. -EBADMSG if any of them is bad: the caller keeps its old policy, and
 * *ret_error says which file and line, and what to do. A missing directory means no groups. never:
 * words that policy_check_member_word() accepts, or NULL. */
int policy_load(const char *groups_dir, PolicyDefault policy_default, char *const *never, Policy **ret,
        ConfError *ret_error);

/* A conversation keeps the policy it began with, because that policy must allow the action, too. */
Policy *policy_ref(Policy *p);
Policy *policy_unref(Policy *p);
DEFINE_CLEANUP(Policy *, policy_unref)

/* Can this word stand in Members= or Never=? -EINVAL if not, and *reason says what can. */
int policy_check_member_word(const char *word, const char **reason);

size_t policy_n_groups(const Policy *p);

/* The keys that groups name in Sources=, and the groups. Begins with *i = 0; false after the last one. */
bool policy_next_key(const Policy *p, size_t *i, const char **ret_key, const char **ret_group);

/* The same for members that are named, not by UUID or label. */
bool policy_next_member(const Policy *p, size_t *i, const char **ret_name, const char **ret_group);

/* Does the policy speak of labels? If not, nobody needs to ask hypervisors for them. */
bool policy_uses_labels(const Policy *p);

/* May the requester do this to this domain?
 *
 * Resolve the target first. If no such domain exists, pass what the guest wrote, as name or as
 * UUID. A member is found by its UUID in either case, by its exact name, or by an exact label. A
 * name that reads as a UUID or begins with "metadata:" is ignored.
 *
 * Null touches no domain and is always allowed. Monitor is allowed if the requester could switch off or
 * reboot any domain: so a cluster hears in time that it cannot fence. For all but null, the requester
 * needs a key or a proven domain, whatever its address and Default= are. Whoever
 * policy_check_requester() denies is denied with the same reason. Then Never= counts, then the groups.
 *
 * ret_reason may be NULL. */
Verdict policy_check(const Policy *p, const Requester *requester, Action action, const PolicyDomain *domain,
        Reason *ret_reason);

/* Could the requester be allowed this action on any domain? Ask this before resolving a target. */
Verdict policy_check_requester(
        const Policy *p, const Requester *requester, Action action, Reason *ret_reason);

typedef struct PolicyGroupSet {
        uint64_t bits[POLICY_GROUPS_MAX / 64];
} PolicyGroupSet;

/* The groups that the domain is a member of, and their names. Begins with *i = 0; false after the last
 * one. */
PolicyGroupSet policy_groups_of(const Policy *p, const PolicyDomain *domain);
bool policy_next_group(const Policy *p, const PolicyGroupSet *groups, size_t *i, const char **ret_group);

/* Does any group, or Default=allow, let somebody act on this domain? */
bool policy_has_member(const Policy *p, const PolicyDomain *domain);

/* Could any requester be allowed to switch this domain off, or to reboot it? */
bool policy_is_fenceable(const Policy *p, const PolicyDomain *domain);
/* Prints the same rule for the hook: GATE_FENCEABLE in gate.h. */
void policy_print_fenceable(const Policy *p, FILE *f);

/* What policy_check() finds out about a requester, kept for asking about many domains. Valid as
 * long as the policy. */
typedef struct PolicyScope {
        const Policy *policy;
        Action action;
        Verdict verdict; /* of policy_check_requester() */
        PolicyGroupSet sources; /* the groups whose members the requester may act on */
} PolicyScope;

void policy_scope(const Policy *p, const Requester *requester, Action action, PolicyScope *ret);

/* The same verdict as that of policy_check(). */
Verdict policy_scope_check(const PolicyScope *s, const PolicyDomain *domain);
