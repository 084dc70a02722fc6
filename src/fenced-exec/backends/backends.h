/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The configured backends and the cache of domain locations. */

#include "backends/backend.h"
#include "backends/location-cache.h"

enum { BACKENDS_MAX = 49 }; /* 16 URIs, 32 hosts, and a placeholder for unlisted hosts */

typedef struct Backends {
        Backend *list[BACKENDS_MAX];
        size_t n;
        LocationCache locations;
        unsigned n_absences; /* running proofs, see absence.h */
        struct Absence *waiting; /* queued proofs */
} Backends;

/* Takes over the references in `list`, and clears the location cache. */
void backends_replace(Backends *all, Backend *const *list, size_t n);

bool backends_have_peers(const Backends *all);
