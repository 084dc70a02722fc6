/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/location-cache.h"

#include <stdio.h>
#include <string.h>

/* FNV-1a */
static size_t slot_of(const char *target) {
        uint32_t h = 2166136261U;

        for (const char *p = target; *p; p++)
                h = (h ^ (uint8_t) *p) * 16777619U;
        return h % LOCATION_CACHE_SIZE;
}

static void drop(LocationCache *m, size_t slot) {
        free(m->slots[slot]);
        m->slots[slot] = NULL;
}

void location_cache_store(
        LocationCache *m, const char *target, const Backend *backend, const Lookup *domain) {
        size_t i = slot_of(target);
        CachedLocation *p = m->slots[i] ? m->slots[i] : malloc(sizeof(*p));

        if (!p)
                return;
        *p = (CachedLocation){ .backend = backend, .domain = *domain };
        (void) snprintf(p->target, sizeof(p->target), "%s", target);
        m->slots[i] = p;
}

void location_cache_remove(LocationCache *m, const char *target) {
        if (location_cache_find(m, target))
                drop(m, slot_of(target));
}

void location_cache_clear(LocationCache *m) {
        for (size_t i = 0; i < LOCATION_CACHE_SIZE; i++)
                drop(m, i);
}

const CachedLocation *location_cache_find(const LocationCache *m, const char *target) {
        const CachedLocation *p = m->slots[slot_of(target)];

        return p && strcmp(p->target, target) == 0 ? p : NULL;
}
