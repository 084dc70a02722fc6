/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Which host was last known to define or run which domain. The inventory never proves "off": it names the hosts that must answer or be
 * down, and the UUIDs behind a name whose host is down or whose transient domain has stopped. No I/O; peers/inventory-sync.c keeps it current. */

#include "backends/query.h"
#include "gate/inventory-text.h"
#include "policy/policy.h"
#include "request/decision.h"

/* Whether a request can name the domain of an entry with these flags. A transient domain that has stopped is still confirmed off. */
static inline bool domain_is_target(uint32_t flags) {
        return flags & (DOMAIN_PRESENT | DOMAIN_TRANSIENT);
}

typedef struct KnownDomain {
        char uuid[WORKER_UUID_SIZE];
        uint32_t node, flags;
        uint64_t seen_sec; /* when it appeared or disappeared (CLOCK_REALTIME) */
        /* When an event has reported its start, or a list has shown it running (CLOCK_REALTIME). A restore needs that to be later than its last
         * fence. It is stored with the next change, and so at the latest when the guest is saved. */
        uint64_t ran_usec;
        uint64_t stopped_usec; /* when it lost DOMAIN_RUNNING (CLOCK_REALTIME); not stored */
        uint64_t started_usec; /* when an event reported its start (CLOCK_BOOTTIME); not stored */
        uint64_t serial; /* of the last update; 0 for one that was read from the file */
        char *name, *labels;
} KnownDomain;

typedef struct Inventory {
        const Backends *backends; /* NULL without peers: nothing is recorded then */
        KnownDomain *list; /* sorted by UUID, name and node */
        size_t n;
        uint32_t complete[BACKENDS_MAX]; /* the nodes that have sent a complete list */
        size_t n_complete;
        uint64_t serial;
        bool changed; /* since it was saved */
} Inventory;

void inventory_done(Inventory *inventory);

/* Adds or updates an entry; copies the strings. If that fails, the node's list no longer counts as complete. */
int inventory_put(Inventory *inventory, const KnownDomain *entry);
/* Applies a complete list of one node. serial: inventory->serial when it was requested; later updates take precedence. */
void inventory_replace(
        Inventory *inventory, uint32_t node, const WorkerRecord *records, size_t n, uint64_t serial);
/* Removes the entries of domains that have been gone for a day. The latest of each member of a group stays, since a transient domain has
 * nothing else by which it can be confirmed off. */
void inventory_expire(Inventory *inventory, const Policy *policy);
/* A lifecycle event. A state of 0 means that the definition was added or removed. */
void inventory_event(Inventory *inventory, uint32_t node, const WorkerRecord *record);
/* The result of a lookup that began at this serial. */
void inventory_record_lookup(Inventory *inventory, const Lookup *domain, uint64_t serial);
void inventory_set_flags(Inventory *inventory, KnownDomain *entry, uint32_t flags);
/* Removes these flags from the node's entries. */
void inventory_clear(Inventory *inventory, uint32_t node, DomainFlags flags);

void inventory_set_complete(Inventory *inventory, uint32_t node, bool complete);
[[nodiscard]] bool inventory_is_complete(const Inventory *inventory, uint32_t node);
/* Counts the node's entries with all these flags. uuid: NULL for any. */
size_t inventory_count(const Inventory *inventory, uint32_t node, const char *uuid, DomainFlags flags);
/* Sets `listed` in each lookup, for the domains with this name or this UUID. */
void inventory_annotate(
        const Inventory *inventory, const char *name, const char *uuid, Lookup *lookups, size_t n);
/* The node's entry with the name and UUID of this record, or NULL. */
const KnownDomain *inventory_get(const Inventory *inventory, uint32_t node, const WorkerRecord *record);
[[nodiscard]] bool inventory_is_on_peer(const Inventory *inventory, const char *name, const char *uuid);

/* Appends the targets that an answer to LIST lacks: the domains of the hosts that have not answered, and each stopped transient domain that
 * was the last to have its name. The caller frees *ret, which the list borrows. It is NULL if nothing was appended. */
int inventory_complete(const Inventory *inventory, QueryResult *list, WorkerRecord **ret);
/* The domain that had this name or UUID last. */
[[nodiscard]] bool inventory_find(const Inventory *inventory, const char *text, CachedLocation *ret);
/* For a domain that no host reports: false if it was transient, or belongs to a host that is unresponsive or was removed. */
[[nodiscard]] bool inventory_is_undefined(const Inventory *inventory, const Lookup *domain);
/* Finds up to `max` UUIDs that a name means: those that have it on some host, and those whose instance has migrated to another name. */
size_t inventory_uuids(
        const Inventory *inventory, const char *name, char (*ret)[WORKER_UUID_SIZE], size_t max);

/* True if the name means another UUID than this one, too. */
[[nodiscard]] bool inventory_has_namesake(const Inventory *inventory, const char *name, const char *uuid);

typedef struct LockSet {
        char uuids[BACKENDS_MAX][WORKER_UUID_SIZE];
        size_t n;
} LockSet;

/* The UUIDs that the start lock must cover: each host may define the name with a UUID of its own. */
LockSet inventory_lock_set(const Inventory *inventory, const FenceRequest *request);
/* What a host that does not answer is known to have of this domain. It delays a start from LISTED_UNKNOWN on. */
Listed inventory_listed_on_silent(const Inventory *inventory, uint32_t node, const FenceRequest *request);
/* For AbsenceRequest.skipped: the unresponsive peers that lack the domain, and so need not grant its start lock. */
uint64_t inventory_lock_exempt(
        const Inventory *inventory, const Backends *backends, const FenceRequest *request);

/* True if the node has reported a start of a domain with this name or UUID after that time (CLOCK_BOOTTIME). */
[[nodiscard]] bool inventory_has_started(
        const Inventory *inventory, uint32_t node, const FenceRequest *request, int64_t since_usec);

/* True if a peer has had the domain running since it migrated away from this host (CLOCK_REALTIME). */
[[nodiscard]] bool inventory_has_arrived(
        const Inventory *inventory, const char *uuid, uint64_t departed_usec);
