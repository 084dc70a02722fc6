/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/node-request.h"

static NodeNames current_names(const RequestContext *request) {
        return node_names_for(request->dispatcher->rules.policy, &request->fence.requester);
}

static bool is_shared_with(const RequestContext *request, const Lookup *other, Reason *ret_reason) {
        const NodeNames names = current_names(request);
        const PolicyDomain domain = policy_domain_of(other);
        NodeTarget target = {};

        COPY_STRING(target.text, request->fence.target);
        return node_is_shared(&names, request->node.name, &target, &domain, ret_reason);
}

bool request_translate_node(RequestContext *request, bool *ret_may_be_shared, Reason *ret_reason) {
        const Inventory *inventory = &request->dispatcher->inventory;
        const NodeNames names = current_names(request);
        CachedLocation known;
        NodeTarget target;

        if (!node_find_target(&names, request->node.name, &target, ret_reason))
                return false;
        COPY_STRING(request->fence.target, target.text);
        trace_request(&request->fence, "The node %s is %s.", request->node.name, target.text);
        /* The inventory has the members on all hosts, also on a lost one. */
        *ret_may_be_shared = target.may_be_shared && !request->decision.has_peers;
        return !target.may_be_shared || !inventory_find(inventory, request->node.name, &known) ||
               inventory_is_undefined(inventory, &known.domain) ||
               !is_shared_with(request, &known.domain, ret_reason);
}

bool request_node_is_shared(const RequestContext *request, const QueryResult *result, Reason *ret_reason) {
        for (size_t i = 0; i < result->n_asked; i++)
                if (result->lookups[i].kind == LOOKUP_FOUND &&
                        is_shared_with(request, &result->lookups[i], ret_reason))
                        return true;
        return false;
}

static bool is_node(const NodeNames *names, const char *node, const Lookup *lookup, Reason *ret_reason) {
        const PolicyDomain domain = policy_domain_of(lookup);

        return node_is_domain(names, node, &domain, ret_reason);
}

bool request_node_is_found(
        const RequestContext *request, const Policy *policy, const LookupResult *found, Reason *ret_reason) {
        const char *node = request->node.name;

        if (!request->node.is_target)
                return true;
        const NodeNames names = node_names_for(policy, &request->fence.requester);
        if (found->outcome == RESOLVE_FOUND)
                return is_node(&names, node, found->domain, ret_reason);
        for (size_t i = 0; i < found->n_lookups; i++)
                if (found->lookups[i].kind == LOOKUP_FOUND &&
                        !is_node(&names, node, &found->lookups[i], ret_reason))
                        return false;
        return !found->cached || is_node(&names, node, &found->cached->domain, ret_reason);
}

void request_compare_node(RequestContext *request, const Lookup *domain) {
        WrongNode *last = &request->dispatcher->wrong_node;
        Reason reason;

        if (request->node.is_target || !request->node.name[0] || !domain)
                return;
        const NodeNames names = current_names(request);
        const PolicyDomain asked = policy_domain_of(domain);
        bool is_wrong = node_contradicts(&names, request->node.name, &asked, &reason);
        if (is_wrong || strcasecmp(last->node, request->node.name) == 0)
                last->policy = policy_unref(last->policy);
        if (is_wrong) {
                *last = (WrongNode){ .policy = policy_ref(request->dispatcher->rules.policy),
                        .reason = reason };
                COPY_STRING(last->node, request->node.name);
                request_record(request, AUDIT_WRONG_NODE, NULL, reason.text, "wrong-node", NULL);
        }
        request->node.name[0] = '\0';
}
