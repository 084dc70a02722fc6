/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses Never=. Version 0.1.0 split it at spaces and knew neither quotes nor comments, and an upgrade must not remove a
 * protection without a message. Where the two readings differ, the old one therefore stays in force too, or there is a
 * warning. */

#include "conf-list.h"
#include "policy/policy.h"

typedef struct NeverList {
        ConfOrigin origin;
        ConfList entries;
        ConfList aliases; /* the words of the old reading that stay protected */
        ConfWords entry_words, alias_words; /* the same with their lines, if the ConfItem has CONF_LOCATED */
} NeverList;

/* A ConfParser for a NeverList. An empty value resets it. */
int never_list_parse(const char *value, void *target, const char **reason);

/* Calls `each` for the words because of which policy_protects() is true: those that name the domain or, if there are none, the
 * labels that it may have. */
void never_list_find(const NeverList *l, const PolicyDomain *domain,
        void (*each)(const ConfWord *word, void *userdata), void *userdata);

void never_list_done(NeverList *l);
