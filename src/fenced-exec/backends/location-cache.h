/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Where a target was found, and as which domain, the last time that every backend had answered.
 *
 * A request then need not wait for a backend that has stopped answering (resolve.h), as long as the
 * target is still that domain. And policy knows whom a request is about when nobody can tell. It
 * never decides what a name means. Pure. */

#include "backends/backend.h"
#include "backends/resolve.h"
#include "wire.h"

enum { LOCATION_CACHE_SIZE = 1024 };

typedef struct Place {
        char target[WIRE_TARGET_MAX + 1];
        const Backend *backend; /* for comparison only */
        Lookup domain;
} Place;

typedef struct LocationCache {
        Place *slots[LOCATION_CACHE_SIZE];
} LocationCache;

/* Forgets what was in the same slot. */
void location_cache_store(
        LocationCache *m, const char *target, const Backend *backend, const Lookup *domain);

void location_cache_forget(LocationCache *m, const char *target);
void location_cache_clear(LocationCache *m);

/* May be NULL. Valid until memory changes. */
const Place *location_cache_find(const LocationCache *m, const char *target);
