/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/node-request.h"
#include "basic/ellipsize.h"
#include "basic/names.h"
#include "request/listing.h"
#include "request/node-disputes.h"
#include "state/directories.h"

static NodeNames current_names(const RequestContext *request) {
        return node_names_for(request->dispatcher->rules.policy, &request->fence.requester);
}

bool request_node_needs_list(const RequestContext *request) {
        const NodeNames names = current_names(request);
        NodeTarget target;

        return !request->decision.has_peers &&
               node_find_target(&names, request->node.name, &target, &(Reason){}) && target.needs_domains;
}

void request_claim_node(RequestContext *request, const char *node) {
        request->claim.requester = request->fence.requester;
        COPY_STRING(request->claim.node, node);
}

bool request_translate_node(RequestContext *request, const QueryResult *list, Reason *ret_reason) {
        const Inventory *inventory = &request->dispatcher->inventory;
        const NodeNames names = current_names(request);
        const char *node = request->node.name;
        NodeTarget target;

        if (!node_find_target(&names, node, &target, ret_reason))
                return false;
        for (size_t i = 0; target.needs_domains && i < inventory->n; i++) {
                const KnownDomain *d = &inventory->list[i];

                if (domain_is_target(d->flags) &&
                        !node_consider(&names, node, &(PolicyDomain){ d->name, d->uuid, d->labels }, &target,
                                ret_reason))
                        return false;
        }
        for (size_t i = 0; list && i < list->n_records; i++)
                if (!node_consider(&names, node, RECORD_DOMAIN(&list->records[i]), &target, ret_reason))
                        return false;
        COPY_STRING(request->fence.target, target.text);
        request_claim_node(request, request->node.name);
        trace_request(&request->fence, "The node %s is %s.", node, target.text);
        return true;
}

bool request_node_is_disputed(RequestContext *request, const QueryResult *result) {
        const Policy *policy = request->dispatcher->rules.policy;
        const Backend *silent = NULL;

        for (size_t i = 0; request->claim.node[0] && i < result->n_asked; i++) {
                const Lookup *lookup = &result->lookups[i];

                if (!lookup->other_host)
                        continue;
                /* This host itself answers for a peer that is down. */
                if (!lookup_is_missing(lookup) && !result->backends[i]->off)
                        node_dispute_set(policy, lookup->node, &request->claim,
                                result->dispute && lookup->kind == LOOKUP_AMBIGUOUS);
                else if (node_dispute_exists(policy, lookup->node, &request->claim))
                        silent = result->backends[i];
        }
        if (result->dispute)
                ellipsize(request->dispute, sizeof(request->dispute), "%s", result->dispute);
        else if (silent)
                ellipsize(request->dispute, sizeof(request->dispute),
                        "%s had another pair for %s in Nodes=, and does not answer. Correct it here with fence-virtctl add, or if it is right: rm -r " NODE_DISPUTES_DIR,
                        silent->address, request->claim.node);
        return result->dispute || silent;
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

static Objection explain_sighting(const RequestContext *request, const Sighting *s) {
        Objection o = witnesses_explain(request->dispatcher, s);
        size_t n = strlen(o.text);

        if (s->kind == SIGHTING_IS_NODE)
                ellipsize(o.text + n, sizeof(o.text) - n, ", not %s", request->node.name);
        return o;
}

Objection request_find_objection(
        const RequestContext *request, const QueryResult *result, const CachedLocation *known) {
        Dispatcher *dispatcher = request->dispatcher;

        if (!result->domain && !known)
                return (Objection){};
        /* The state in the cache is old. */
        const Lookup domain = result->domain ? *result->domain
                                             : lookup_of_domain(known->domain.name, known->domain.uuid,
                                                       known->domain.labels);
        const SightingTarget target = { policy_domain_of(&domain), request->node.name,
                witnesses_take_lookup(
                        dispatcher, &(WitnessedLookup){ &domain, result->lookups, result->n_asked,
                                            result->records, result->n_records }),
                request->node.is_from_guest, dispatcher->rules.policy,
                request->node.is_target ? &request->fence.requester : NULL };
        const Sighting *s = sightings_object(&dispatcher->sightings, &target, clock_usec(CLOCK_REALTIME));
        Reason reason;

        if (s)
                return explain_sighting(request, s);
        if (request->node.is_target || !request->node.name[0])
                return (Objection){};
        const NodeNames names = current_names(request);
        if (!node_is_other_member(&names, request->node.name, &target.domain, &reason))
                return (Objection){};
        Objection o = {
                FENCE_CAUSE_WRONG_NODE,
                .advice =
                        "Correct pcmk_host_map or plug= of the fence device, or the pair with fence-virtctl add"
        };
        ellipsize(o.text, sizeof(o.text), "according to Nodes=, %s", reason.text);
        return o;
}
