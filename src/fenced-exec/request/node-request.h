/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Applies the names of nodes (policy/nodes.h) to a request. */

#include "request/authorization.h"
#include "request/reply.h"

/* Replaces the target with the node's domain. Returns false, with a reason, if the name is ambiguous. *ret_may_be_shared:
 * look the node's name up among the local domains, for request_node_is_shared(). */
bool request_translate_node(RequestContext *request, bool *ret_may_be_shared, Reason *ret_reason);

/* True, with a reason, if that lookup has found another member that is this node. */
bool request_node_is_shared(const RequestContext *request, const QueryResult *result, Reason *ret_reason);

/* False, with a reason, if the request names a node, and the policy does not make each domain that was found this node. */
bool request_node_is_found(
        const RequestContext *request, const Policy *policy, const LookupResult *found, Reason *ret_reason);

/* Warns once if the request names a domain, and the node that the guest means contradicts Nodes=. */
void request_compare_node(RequestContext *request, const Lookup *domain);
