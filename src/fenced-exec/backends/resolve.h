/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Merges the backends' results of a parallel lookup, and decides after each one whether enough is known. No I/O. */

#include "basic/base.h"
#include "ipc/worker-protocol.h"
#include "protocol/action.h"

typedef enum LookupKind {
        LOOKUP_PENDING = 0,
        LOOKUP_UNREACHABLE, /* no answer, or an error */
        LOOKUP_NOT_FOUND,
        LOOKUP_AMBIGUOUS, /* the target is the UUID of one domain and the name of another */
        LOOKUP_FOUND,
} LookupKind;

/* What the inventory says about the domain on the host of a backend. */
typedef enum Listed {
        LISTED_NOT = 0,
        LISTED_FORMERLY, /* the host has not answered, and may still have the disks of a domain that it once defined */
        LISTED_UNKNOWN,
        LISTED_DEFINED,
        LISTED_SAVED,
        LISTED_RUNNING,
} Listed;

typedef struct Lookup { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        LookupKind kind;
        uint32_t node; /* see Backend */
        Listed listed;
        bool saved; /* it has a managed save image there */
        bool has_just_stopped, is_arriving, is_executing; /* see ResolveReport */
        bool unresponsive; /* pending, and its backend is unresponsive */
        bool other_host; /* the backend is a peer */
        bool was_here; /* the backend is the cached location */
        bool cached; /* likewise, and the other backends need not be awaited */
        PowerState power;
        bool migration; /* possibly an incoming migration that still runs on the source; if not running, it ran elsewhere before */
        uint32_t started_msec; /* see ResolveReport; also if it was not found */
        uint32_t stopped_sec; /* see ResolveReport */
        char name[WORKER_NAME_SIZE];
        char uuid[WORKER_UUID_SIZE];
        char labels[WORKER_LABELS_SIZE];
} Lookup;

/* Takes over the report of a RESOLVE. */
void lookup_take_report(Lookup *lookup, const ResolveReport *report);

/* A found domain, for one that is known from elsewhere than a backend's answer. */
Lookup lookup_of_domain(const char *name, const char *uuid, const char *labels);

static inline bool lookup_is_missing(const Lookup *lookup) {
        return lookup->kind == LOOKUP_PENDING || lookup->kind == LOOKUP_UNREACHABLE;
}

typedef enum ResolveOutcome {
        RESOLVE_WAIT = 0,
        RESOLVE_UNREACHABLE, /* not found, but not every backend answered */
        RESOLVE_NOT_FOUND, /* every backend answered */
        RESOLVE_AMBIGUOUS, /* several domains match */
        RESOLVE_TWICE, /* one domain runs on two backends: a migration, or split brain */
        RESOLVE_FOUND,
} ResolveOutcome;

/* Sets *ret_index for FOUND and TWICE; if several backends know the domain, to the one that runs it. A domain that is
 * off on one backend may run on another that has not answered, which yields RESOLVE_UNREACHABLE. Peers, however, need
 * not answer if resolve_is_off(). */
[[nodiscard]] ResolveOutcome resolve_decide(const Lookup *lookups, size_t n, size_t *ret_index);

/* True if the domain is off and no other host can run it. */
bool resolve_is_off(const Lookup *lookup);

/* True if every backend has answered, so that the location may be cached. */
bool resolve_is_certain(const Lookup *lookups, size_t n);

/* A static string for the audit record. */
const char *resolve_outcome_reason(ResolveOutcome outcome);
