/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Applies the names of nodes (policy/nodes.h) to a request. */

#include "request/authorization.h"
#include "request/reply.h"

/* True if request_translate_node() needs the list of the domains. With peers, the inventory serves instead. */
bool request_node_needs_list(const RequestContext *request);

/* Sets the claim that the request's next lookups present to the peers. */
void request_claim_node(RequestContext *request, const char *node);

/* Replaces the target with the node's domain. Returns false, with a reason, if the name is ambiguous. list may be NULL. */
bool request_translate_node(RequestContext *request, const QueryResult *list, Reason *ret_reason);

/* False, with a reason, if the request names a node, and the policy does not make each domain that was found this node. */
bool request_node_is_found(
        const RequestContext *request, const Policy *policy, const LookupResult *found, Reason *ret_reason);

/* For an authorized request: whether Nodes= or a witness says that the domain is not what the requester means. 
 * known: the domain that had this name last, or NULL. */
[[nodiscard]] Objection request_find_objection(
        const RequestContext *request, const QueryResult *result, const CachedLocation *known);

/* For a lookup with the request's claim: records what the peers have said. If one disputes it, or did so and has not
 * answered now, this sets `dispute` and returns true. */
bool request_node_is_disputed(RequestContext *request, const QueryResult *result);
