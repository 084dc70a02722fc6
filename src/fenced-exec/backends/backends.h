/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* All backends that are configured, and where domains were found the last time. */

#include "backends/backend.h"
#include "backends/location-cache.h"

enum { BACKENDS_MAX = 49 }; /* 16 URIs, 32 hosts, and one that stands for new ones */

typedef struct Backends {
        Backend *list[BACKENDS_MAX];
        size_t n;
        LocationCache memory;
        unsigned n_absences; /* proofs under way, see absence.h */
        struct Absence *waiting; /* the next one */
} Backends;

/* Takes the references in `list`. What is remembered is forgotten. */
void backends_replace(Backends *all, Backend *const *list, size_t n);

/* Are other hosts among them? */
bool backends_have_peers(const Backends *all);
