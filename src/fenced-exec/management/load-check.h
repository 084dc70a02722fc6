/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Warns after each load of the configuration:
 *   - of members and entries of Never= that match no domain. A guest whose name is misspelled cannot be fenced, or is not protected.
 *   - also in STATUS=, of members on shared storage. If such a guest powers itself off, the host cannot confirm "off" unless OnlyHost= or
 *     EndedHereSec= is set.
 * It needs only lists. A survey would also look up each member, on every host. */

#include "request/pipeline.h"

typedef struct LoadCheck {
        Dispatcher *dispatcher; /* set by the owner; zero-initialize the rest */
        struct Query *domains_query, *shared_query;
        char on_shared_storage[256]; /* the names of these members; "" for none */
} LoadCheck;

/* AllowAbsent= applies only to a host on its own: every other backend sees all domains. */
static inline bool member_may_be_elsewhere(
        const Settings *s, const Policy *p, const char *group, const char *entry) {
        return s->backend == BACKEND_LIBVIRT && policy_allows_absent(p, group, entry);
}

void load_check_start(LoadCheck *check);
void load_check_done(LoadCheck *check);
