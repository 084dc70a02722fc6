/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* When a guest powers itself off, the host cannot confirm "off" if other hosts can reach the disks
 * of that guest, unless OnlyHost= or EndedHereSec= is set. The log and STATUS= tell operators which
 * members of groups are affected, before it matters. */

#include "request/context.h"

typedef struct StorageCheck {
        Dispatcher *dispatcher;
        struct Query *query;
        char movable[256]; /* the names of these guests; "" for none */
} StorageCheck;

/* Call this after each load of the settings. */
void storage_check_loaded(StorageCheck *s);
void storage_check_done(StorageCheck *s);
