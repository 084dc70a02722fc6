/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/authorization.h"
#include "protocol/wire.h"

PolicyDomain policy_domain_of(const Lookup *lookup) {
        return (PolicyDomain){ lookup->name, lookup->uuid, lookup->labels };
}

PolicyDomain policy_domain_of_text(const char *text) {
        return wire_is_uuid(text) ? (PolicyDomain){ "", text, "" } : (PolicyDomain){ text, "", "" };
}

LookupResult lookup_result_of(const QueryResult *result, const char *text, const LocationCache *locations) {
        return (LookupResult){ text, result->outcome, result->domain, result->lookups, result->n_asked,
                location_cache_find(locations, text) };
}

static bool is_protected(const Policy *policy, const Lookup *lookup) {
        const PolicyDomain domain = policy_domain_of(lookup);

        return lookup->kind == LOOKUP_FOUND && policy_protects(policy, &domain);
}

/* Any instance may be stopped if there are two, and any host's managed save image may be removed. */
static const Lookup *find_protected(const Policy *policy, const LookupResult *found) {
        bool is_definite = found->outcome == RESOLVE_FOUND, any_found = false;

        for (size_t i = 0; found->lookups && i < found->n_lookups; i++) {
                const Lookup *lookup = &found->lookups[i];
                bool may_be_changed = !is_definite || (lookup->saved && found->domain->power != POWER_ON);

                if (may_be_changed && is_protected(policy, lookup))
                        return lookup;
                any_found = any_found || lookup->kind == LOOKUP_FOUND;
        }
        if (is_definite || any_found || !found->cached)
                return NULL;
        return is_protected(policy, &found->cached->domain) ? &found->cached->domain : NULL;
}

/* A denial keeps the reason for the target as written, which is what the requester asked for. */
static bool allows_candidate(const Policy *policy, const Requester *requester, Action action,
        const Lookup *candidate, Reason *ret_reason) {
        const PolicyDomain domain = policy_domain_of(candidate);
        Reason reason = {};

        if (policy_check(policy, requester, action, &domain, &reason) != VERDICT_ALLOW)
                return false;
        *ret_reason = reason;
        return true;
}

static Verdict check_candidates(const Policy *policy, const Requester *requester, Action action,
        const LookupResult *found, Reason *ret_reason) {
        bool is_definite = found->outcome == RESOLVE_FOUND;
        const PolicyDomain domain =
                is_definite ? policy_domain_of(found->domain) : policy_domain_of_text(found->text);
        Verdict verdict = policy_check(policy, requester, action, &domain, ret_reason);

        if (is_definite || verdict == VERDICT_ALLOW)
                return verdict;
        if (found->cached && allows_candidate(policy, requester, action, &found->cached->domain, ret_reason))
                return VERDICT_ALLOW;
        for (size_t i = 0; i < found->n_lookups; i++)
                if (found->lookups[i].kind == LOOKUP_FOUND &&
                        allows_candidate(policy, requester, action, &found->lookups[i], ret_reason))
                        return VERDICT_ALLOW;
        return VERDICT_DENY;
}

Verdict authorize_target(const Policy *policy, const Requester *requester, Action action,
        const LookupResult *found, Reason *ret_reason) {
        Verdict verdict = check_candidates(policy, requester, action, found, ret_reason);
        const Lookup *protected =
                verdict == VERDICT_ALLOW && action_kills(action) ? find_protected(policy, found) : NULL;

        if (!protected)
                return verdict;
        const PolicyDomain domain = policy_domain_of(protected);
        return policy_check(policy, requester, action, &domain, ret_reason);
}
