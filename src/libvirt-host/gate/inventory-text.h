/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads the file of the executor's inventory; see "Files" in docs/internals/host-states.md. */

#include "basic/base.h"

#define INVENTORY_NAME         "inventory" /* in STATE_DIR */
#define PENDING_INVENTORY_NAME "inventory.pending" /* in EXEC_RUN_DIR, until it has been copied there */
#define INVENTORY_HEADER       "fence-virt inventory 2\n"
#define INVENTORY_TRAILER      "complete "

/* Node IDs of this host, and of the entries of a census, which have no host. */
#define INVENTORY_LOCAL 0U
#define INVENTORY_ANY   UINT32_MAX

/* These values are stored. */
typedef enum DomainFlags {
        DOMAIN_PRESENT = 1 << 0, /* without it, the entry only records the name; see inventory_expire() */
        DOMAIN_RUNNING = 1 << 1,
        DOMAIN_TRANSIENT = 1 << 2,
        /* Stored files may have 1 << 3, which means nothing. */
        DOMAIN_SAVED = 1 << 4, /* it has a managed save image there */
        DOMAIN_CONTINUED =
                1 << 5, /* its instance has migrated to another name, and has not been restarted since */
} DomainFlags;

/* The strings point into the text. */
typedef struct InventoryLine {
        char *uuid, *name, *labels;
        uint32_t node, flags;
        uint64_t seen_sec, ran_usec;
} InventoryLine;

typedef struct InventoryVisitor {
        int (*domain)(const InventoryLine *line, void *userdata); /* a negative errno ends the parsing */
        void (*complete)(uint32_t node, void *userdata); /* that host's list is complete; may be NULL */
        bool skips_damage; /* also visits the domains after a damaged line */
} InventoryVisitor;

/* Changes the text. Also reads a census. -EBADMSG: it is damaged. What precedes the damage has been visited, but no list is
 * complete then. */
int inventory_parse(char *text, const InventoryVisitor *visitor, void *userdata);

/* True if the stored inventory shows a domain with this UUID or name as running on another host. */
bool held_was_seen_elsewhere(const char *uuid, const char *name);
/* When it has last shown this domain as running on another host (CLOCK_REALTIME), or 0. */
uint64_t inventory_last_run(const char *uuid);
/* The number of domains that it shows as running on this peer. -ENODATA: it has no complete list of that host. */
int inventory_count_running(uint32_t node);
