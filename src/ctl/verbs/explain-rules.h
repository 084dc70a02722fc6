/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the entries of the configuration that match the parts of a request. The executor decides; these show where to look. */

#include "policy/settings.h"
#include "util/group-file.h"

typedef struct Citation {
        char *subject; /* the part of the request that the line is about */
        char *file, *text; /* text: such as "Members=web1" */
        unsigned line;
} Citation;

typedef struct Citations {
        Citation *list;
        size_t n;
} Citations;

/* Adds the word of Members= that names the domain or, if there is none, those for its labels. With as_source, also adds its UUID in
 * Sources=. */
void cite_domain(
        Citations *all, const GroupFile *g, const char *subject, const PolicyDomain *domain, bool as_source);
/* Adds the words of Sources= that cover a key:NAME, cid:N or address. */
void cite_source(Citations *all, const GroupFile *g, const char *source);
void cite_actions(Citations *all, const GroupFile *g, const char *action);
/* Adds the words of Never= that protect the domain. */
void cite_never(Citations *all, const NeverList *never, const char *subject, const PolicyDomain *domain);
void citations_done(Citations *all);
