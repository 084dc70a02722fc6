/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Authorizes a request after its target was looked up. The explanations for operators use the same code. No I/O. */

#include "backends/query.h"
#include "policy/policy.h"

typedef struct LookupResult {
        const char *text; /* as the requester wrote it */
        ResolveOutcome outcome;
        const Lookup *domain; /* RESOLVE_FOUND */
        const Lookup *lookups; /* of all backends */
        size_t n_lookups;
        const CachedLocation *cached; /* cached location of the same text, or NULL */
} LookupResult;

/* Borrows from the lookup. */
PolicyDomain policy_domain_of(const Lookup *lookup);
/* For a name or a UUID. */
PolicyDomain policy_domain_of_text(const char *text);

/* The result borrows from all arguments. */
LookupResult lookup_result_of(const QueryResult *result, const char *text, const LocationCache *locations);

/* Checks the policy for the domain that was found.
 *
 * A requester without permission for a domain must not learn whether it exists. So if the lookup has no definite
 * result, the policy must allow the text itself (as a name or UUID), the cached domain, or one of the lookups.
 * Never= must then protect none of the domains that were found or, if there is none, not the cached one.
 * *ret_reason explains the verdict. */
[[nodiscard]] Verdict authorize_target(const Policy *policy, const Requester *requester, Action action,
        const LookupResult *found, Reason *ret_reason);
