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

static bool is_protected(const Policy *p, const Lookup *l) {
        const PolicyDomain d = domain_of(l);

        return l->kind == LOOKUP_FOUND && policy_protects(p, &d);
}

/* Any instance may be stopped if there are two, and any host's managed save image may be removed. */
static const Lookup *find_protected(const Policy *p, const LookupResult *found) {
        bool any_found = false;

        for (const Lookup *l = found->lookups; l && l < found->lookups + found->n_lookups; l++) {
                if ((found->outcome != RESOLVE_FOUND || (l->saved && found->domain->power != POWER_ON)) &&
                        is_protected(p, l))
                        return l;
                any_found = any_found || l->kind == LOOKUP_FOUND;
        }
        return found->outcome != RESOLVE_FOUND && !any_found && found->cached &&
                               is_protected(p, &found->cached->domain)
                       ? &found->cached->domain
                       : NULL;
}

static Verdict check_candidates(const Policy *p, const Requester *requester, Action action,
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

Verdict authorize_target(const Policy *p, const Requester *requester, Action action,
        const LookupResult *found, Reason *ret_reason) {
        Verdict v = check_candidates(p, requester, action, found, ret_reason);
        const Lookup *protected = v == VERDICT_ALLOW && (action == ACTION_OFF || action == ACTION_REBOOT)
                                          ? find_protected(p, found)
                                          : NULL;

        if (!protected)
                return v;
        const PolicyDomain d = domain_of(protected);
        return policy_check(p, requester, action, &d, ret_reason);
}
