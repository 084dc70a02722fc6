/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Which domains the hosts of the cluster have had, under which names. Nobody can ask a host that is off, and
 * a transient domain is forgotten when it ends. Without an inventory, nobody would know which domain a request
 * is about. It proves nothing. */

#include "backends/query.h"

typedef struct KnownDomain KnownDomain;

typedef struct Inventory {
        const Backends *where;
        const char *path;
        uint64_t saved_usec;
        bool labels; /* wanted, too */
        Query *query;
        sd_event_source *timer; /* NULL without other hosts: then nobody needs to know */
        KnownDomain *list; /* by UUID and name */
        size_t n;
} Inventory;

/* Begins to ask, again and again. Needs zeroed memory. path: a file that stays until the host boots. Borrowed. */
int inventory_begin(Inventory *c, sd_event *event, const Backends *where, const char *path);
void inventory_done(Inventory *c);
/* There is somebody new to ask. */
void inventory_refresh_soon(Inventory *c);

/* These were seen just now. list: an answer to LIST. */
void inventory_add(Inventory *c, const QueryResult *list);
void inventory_note(Inventory *c, const Lookup *domain);

/* If hosts have not answered, puts behind the records what all hosts had when they answered last. A domain that ran then counts as running,
 * unless these hosts are off. The caller frees the result, which the list borrows. NULL: nothing was added. */
WorkerRecord *inventory_complete(const Inventory *c, QueryResult *list);

/* The domain that had this name or UUID last. False if there is none. */
bool inventory_find(const Inventory *c, const char *text, Place *ret);

/* No host has this domain any more. Did an administrator undefine it? False if it may have ended as a transient
 * one, or may be on a host that is off. */
bool inventory_is_undefined(const Inventory *c, const Lookup *domain);

/* Finds the UUIDs of all domains that have had this name. Returns how many, max at most. */
size_t inventory_uuids(const Inventory *c, const char *name, char (*ret)[WORKER_UUID_SIZE], size_t max);
