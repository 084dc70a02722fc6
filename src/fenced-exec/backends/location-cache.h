/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Caches on which backend, and as which domain, a target was found by the last lookup that all backends answered.
 *
 * While the target is still that domain, a request need not wait for an unresponsive backend (resolve.h). The policy
 * also uses the entry when a lookup fails. The cache never decides what a name refers to. No I/O. */

#include "backends/backend.h"
#include "backends/resolve.h"
#include "wire.h"

enum { LOCATION_CACHE_SIZE = 1024 };

typedef struct CachedLocation {
        char target[WIRE_TARGET_MAX + 1];
        const Backend *backend; /* for comparison only */
        Lookup domain;
} CachedLocation;

typedef struct LocationCache {
        CachedLocation *slots[LOCATION_CACHE_SIZE];
} LocationCache;

/* Evicts any entry in the same slot. */
void location_cache_store(
        LocationCache *m, const char *target, const Backend *backend, const Lookup *domain);

void location_cache_remove(LocationCache *m, const char *target);
void location_cache_clear(LocationCache *m);

/* NULL on a miss. Valid until the cache is modified. */
const CachedLocation *location_cache_find(const LocationCache *m, const char *target);
