/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A domain was killed, or was not found running. Does it run on any other host all the same? */

#include "backends/query.h"
#include "request/inventory.h"

typedef struct Duplicates Duplicates;

/* why: why that is not known; NULL if it runs nowhere. found: it runs there; else NULL. The copies are gone
 * when this returns. */
typedef void (*CopiesDone)(const char *why, const QueryResult *found, void *userdata);

/* It was not found running. Proves that it runs nowhere, nor any other domain that has or had the name that the
 * requester said: an administrator may have made it anew, or renamed it. Never calls back before it returns.
 * -EOPNOTSUPP: that cannot be proven. */
int duplicates_disprove(Backends *where, const Inventory *inventory, const FenceRequest *request,
        const QueryResult *seen, CopiesDone done, void *userdata, Duplicates **ret);

/* It was killed, but there may be another copy. enough: if a host does not answer, the death that was seen is
 * enough. patient: but not if that host is about to be fenced. */
int duplicates_find(Backends *where, const Inventory *inventory, const FenceRequest *request, bool labels,
        bool enough, bool patient, CopiesDone done, void *userdata, Duplicates **ret);

/* Do or did other domains have the name that the requester said? */
bool duplicates_has_twins(const Inventory *inventory, const FenceRequest *request);

/* Does not call back. Takes NULL, returns NULL. */
Duplicates *duplicates_free(Duplicates *c);
DEFINE_CLEANUP(Duplicates *, duplicates_free)
