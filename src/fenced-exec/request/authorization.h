/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What policy says about a request after the lookup of its target. Requests and fence-virt's
 * explanations for operators use the same function. Pure. */

#include "backends/query.h"
#include "policy/policy.h"

/* What a lookup of `text` brought. */
typedef struct LookupResult {
        const char *text; /* as the requester wrote it */
        ResolveOutcome outcome;
        const Lookup *domain; /* RESOLVE_FOUND */
        const Lookup *lookups; /* of all backends */
        size_t n_lookups;
        const Place *remembered; /* of the same text; NULL for none */
} LookupResult;

/* Borrows from all of them. */
LookupResult lookup_result_of(const QueryResult *result, const char *text, const LocationCache *memory);

/* Asks policy about the domain that was found.
 *
 * Without permission for a domain, a requester must not learn whether it exists. So when no domain
 * was found for certain, policy must allow the text itself (as a name or a UUID), the domain that
 * is remembered for it, or one of the lookups. *ret_reason says why, or why not. */
Verdict authorize_target(const Policy *p, const Requester *requester, Action action,
        const LookupResult *found, Reason *ret_reason);
