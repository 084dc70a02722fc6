/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Where is the domain? All backends are asked at once. After each answer, this decides whether
 * enough is known. Pure. */

#include "action.h"
#include "base.h"
#include "worker-protocol.h"

typedef enum LookupKind {
        LOOKUP_PENDING = 0,
        LOOKUP_UNREACHABLE, /* no answer, or an error */
        LOOKUP_NOT_FOUND,
        LOOKUP_AMBIGUOUS, /* the text is the UUID of one domain and the name of another */
        LOOKUP_FOUND,
} LookupKind;

/* What the inventory says about the domain on the host of a backend. */
typedef enum Listed {
        LISTED_NOT = 0,
        LISTED_FORMERLY, /* the host has not answered, and may still have the disks of a domain that it once defined */
        LISTED_UNKNOWN,
        LISTED_DEFINED,
        LISTED_RUNNING,
} Listed;

typedef struct Lookup {
        LookupKind kind;
        uint32_t node; /* see Backend */
        Listed listed;
        bool saved; /* it has a managed save image there */
        bool unresponsive; /* pending, and its backend has stopped answering at all */
        bool other_host; /* the answer is that of another host */
        bool was_here; /* the last time that every backend answered */
        bool remembered; /* the same, and no other backend needs to be waited for */
        PowerState power;
        bool migration; /* it may be arriving from another host, and run there; or, not running, was there before */
        char name[WORKER_NAME_SIZE];
        char uuid[WORKER_UUID_SIZE];
        char labels[WORKER_LABELS_SIZE];
} Lookup;

static inline bool lookup_is_missing(const Lookup *l) {
        return l->kind == LOOKUP_PENDING || l->kind == LOOKUP_UNREACHABLE;
}

typedef enum ResolveOutcome {
        RESOLVE_WAIT = 0,
        RESOLVE_UNREACHABLE, /* not found, but not every backend answered */
        RESOLVE_NOT_FOUND, /* every backend answered */
        RESOLVE_AMBIGUOUS, /* several domains fit */
        RESOLVE_TWICE, /* one domain runs in two places: it migrates, or worse */
        RESOLVE_FOUND,
} ResolveOutcome;

/* *ret_index: with FOUND and TWICE. When several backends know the domain, that is where it runs. A
 * domain that is off here may run at a backend that has not answered: that is
 * RESOLVE_UNREACHABLE. But other hosts need not answer if resolve_is_off(). */
ResolveOutcome resolve_decide(const Lookup *lookups, size_t n, size_t *ret_index);

/* Is it off, and can no other host run it? */
bool resolve_is_off(const Lookup *a);

/* True when every backend has answered, so that the place may be remembered. */
bool resolve_is_certain(const Lookup *lookups, size_t n);

/* One sentence for the record. Static storage. */
const char *resolve_outcome_reason(ResolveOutcome o);
