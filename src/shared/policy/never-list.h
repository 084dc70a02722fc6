/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses Never=. Version 0.1.0 split it at spaces and knew neither quotes nor comments, and an upgrade must not remove a
 * protection without a message. Where the two readings differ, the old one therefore stays in force too, or there is a
 * warning. */

#include "conf-list.h"

typedef struct NeverList {
        ConfList entries;
        ConfList aliases; /* the words of the old reading that stay protected */
} NeverList;

/* A ConfParser for a NeverList. An empty value resets it. */
int never_list_parse(const char *value, void *target, const char **reason);

void never_list_done(NeverList *l);
