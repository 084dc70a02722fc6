/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Maps a name within a numbered scope to a number. Start with {}. */

#include "basic/base.h"

typedef struct NameIndex {
        void *root; /* of tsearch(3) */
        bool ignore_case; /* set before the first entry */
} NameIndex;

void name_index_done(NameIndex *index);

/* Returns 0 for an unknown name. */
size_t name_index_get(const NameIndex *index, size_t scope, const char *name);

/* Adds or replaces an entry, and copies the name. */
void name_index_set(NameIndex *index, size_t scope, const char *name, size_t value);
