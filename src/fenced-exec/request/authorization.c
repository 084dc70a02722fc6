/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/authorization.h"
#include "wire.h"

static PolicyDomain domain_of(const Lookup *a) {
        return (PolicyDomain){ a->name, a->uuid, a->labels };
}

static PolicyDomain domain_of_text(const char *text) {
        return wire_is_uuid(text) ? (PolicyDomain){ "", text, "" } : (PolicyDomain){ text, "", "" };
}

LookupResult lookup_result_of(const QueryResult *result, const char *text, const LocationCache *locations) {
        return (LookupResult){ text, result->outcome, result->domain, result->lookups, result->n_asked,
                location_cache_find(locations, text) };
}

Verdict authorize_target(const Policy *p, const Requester *requester, Action action,
        const LookupResult *found, Reason *ret_reason) {
        PolicyDomain d;

        if (found->outcome == RESOLVE_FOUND) {
                d = domain_of(found->domain);
                return policy_check(p, requester, action, &d, ret_reason);
        }
        d = domain_of_text(found->text);
        if (policy_check(p, requester, action, &d, ret_reason) == VERDICT_ALLOW)
                return VERDICT_ALLOW;
        Reason other = {};

        /* A denial keeps the reason for the target as written, which is what the requester asked for. */
        if (found->cached) {
                d = domain_of(&found->cached->domain);
                if (policy_check(p, requester, action, &d, &other) == VERDICT_ALLOW) {
                        *ret_reason = other;
                        return VERDICT_ALLOW;
                }
        }
        for (size_t i = 0; i < found->n_lookups; i++) {
                d = domain_of(&found->lookups[i]);
                if (found->lookups[i].kind == LOOKUP_FOUND &&
                        policy_check(p, requester, action, &d, &other) == VERDICT_ALLOW) {
                        *ret_reason = other;
                        return VERDICT_ALLOW;
                }
        }
        return VERDICT_DENY;
}
