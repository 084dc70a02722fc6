/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Warns in advance, in the log and in STATUS=, about group members on shared storage. If such a guest powers itself
 * off, the host cannot confirm "off" unless OnlyHost= or EndedHereSec= is set. */

#include "request/pipeline.h"

typedef struct StorageCheck {
        Dispatcher *dispatcher;
        struct Query *query;
        char affected[256]; /* the names of these guests; "" for none */
} StorageCheck;

/* Call this after each load of the settings. */
void storage_check_loaded(StorageCheck *s);
void storage_check_done(StorageCheck *s);
