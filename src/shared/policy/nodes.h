/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The names that domains have in the guests' cluster. No I/O.
 *
 * Only the requester's groups count. A domain's node is the one that their Nodes= gives it, or else has the domain's name.
 * Pacemaker ignores the case of node names, and so does this. A name grants nothing: policy_check() applies as usual. */

#include "policy/policy.h"
#include "protocol/wire.h"

/* Borrows the policy. */
typedef struct NodeNames {
        const Policy *policy;
        PolicyGroupSet groups;
} NodeNames;

NodeNames node_names_for(const Policy *policy, const Requester *requester);

/* Those of the domain's own groups. */
NodeNames node_names_of(const Policy *policy, const PolicyDomain *domain);
/* Keeps only the groups that have the domain as a member. False, and no change, if none has. */
[[nodiscard]] bool node_names_narrow(NodeNames *names, const PolicyDomain *domain);

/* NULL if Nodes= gives the domain several names. */
const char *node_name_of(const NodeNames *names, const PolicyDomain *domain);
/* The same, but also NULL if it gives it none. */
const char *node_pair_of(const NodeNames *names, const PolicyDomain *domain);

typedef struct NodeTarget {
        char text[WIRE_TARGET_MAX + 1]; /* to look up */
        bool is_member; /* otherwise `text` is the node's name, for want of a member that is known to be that node */
        bool needs_domains; /* some members are listed by UUID or label, so call node_consider() for all known domains */
} NodeTarget;

/* Finds the domain to look up. node_is_domain() must accept what is found. Returns false, with a reason, if the name is
 * ambiguous. */
[[nodiscard]] bool node_find_target(
        const NodeNames *names, const char *node, NodeTarget *ret, Reason *ret_reason);

/* Sets the reason if it returns false. */
[[nodiscard]] bool node_is_domain(
        const NodeNames *names, const char *node, const PolicyDomain *domain, Reason *ret_reason);

/* Returns false, with a reason, if the domain is a member and that node, but not the target. The target depends on the policy alone,
 * so that all hosts that hear a request look up the same domain. */
[[nodiscard]] bool node_consider(const NodeNames *names, const char *node, const PolicyDomain *domain,
        const NodeTarget *target, Reason *ret_reason);

/* True, with a reason, if a group of the domain gives the node to another member, and none gives it to this one. A map may have a name for
 * a node that Nodes= lacks, such as the full one. */
[[nodiscard]] bool node_is_other_member(
        const NodeNames *names, const char *node, const PolicyDomain *domain, Reason *ret_reason);

/* What a host asks its peers to check when it looks up the domain that it takes for a requester's node. */
typedef struct NodeClaim {
        char node[WIRE_TARGET_MAX + 1]; /* "": none */
        Requester requester;
} NodeClaim;

/* True, with a reason, if this policy makes the domain another node, or another member that node. It disputes nothing that it does not know. */
[[nodiscard]] bool node_is_disputed(
        const Policy *policy, const NodeClaim *claim, const PolicyDomain *domain, Reason *ret_reason);

/* Translates the node of each member as a request would, and reports those for which that fails. If the requester is a domain, it does so for
 * the other members as requesters too. A domain may be given several times, and a node reported several times. */
typedef void (*NodeFault)(const char *node, const Reason *reason, void *userdata);
void nodes_dry_run(const Policy *policy, const Requester *requester, const PolicyDomain *domains, size_t n,
        NodeFault report, void *userdata);

bool node_names_equal(const NodeNames *a, const NodeNames *b);
