/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the lines of the configuration that bear on a request. The executor decides; these only show where to look. */

#include "group-file.h"

typedef struct Rule {
        char *subject; /* the part of the request that the line is about */
        char *file, *text; /* text: such as "Members=web1" */
        unsigned line;
} Rule;

typedef struct Rules {
        Rule *list;
        size_t n;
} Rules;

/* A domain. name and uuid may be NULL if they are unknown. */
typedef struct RuleDomain {
        const char *shown, *name, *uuid;
} RuleDomain;

/* Adds the word of Members= for this domain, and with as_source also that of Sources=. If the executor lists the domain in the group
 * (is_member) but no word names it, adds the group's labels. */
void rules_add_domain(
        Rules *all, const GroupFile *g, const RuleDomain *domain, bool is_member, bool as_source);
/* Adds the words of Sources= that cover a key:NAME, cid:N or address. */
void rules_add_source(Rules *all, const GroupFile *g, const char *source);
void rules_add_actions(Rules *all, const GroupFile *g, const char *action);
/* Adds the words of Never= in the text of a file that name this domain, or a label. */
void rules_add_never(Rules *all, const char *path, const char *text, const RuleDomain *domain);
void rules_done(Rules *all);
