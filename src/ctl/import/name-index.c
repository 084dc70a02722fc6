/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "import/name-index.h"
#include "util/output.h"

#include <search.h>

typedef struct NameEntry {
        char *name;
        size_t scope, value;
        bool ignore_case;
} NameEntry;

static int compare_entries(const void *a, const void *b) {
        const NameEntry *x = a, *y = b;

        if (x->scope != y->scope)
                return x->scope < y->scope ? -1 : 1;
        return x->ignore_case ? strcasecmp(x->name, y->name) : strcmp(x->name, y->name);
}

static void name_entry_free(void *entry) {
        free(((NameEntry *) entry)->name);
        free(entry);
}

void name_index_done(NameIndex *index) {
        tdestroy(index->root, name_entry_free);
        *index = (NameIndex){};
}

static NameEntry *find_entry(const NameIndex *index, size_t scope, const char *name) {
        const NameEntry key = { (char *) name, scope, .ignore_case = index->ignore_case };
        NameEntry **found = tfind(&key, &index->root, compare_entries);

        return found ? *found : NULL;
}

size_t name_index_get(const NameIndex *index, size_t scope, const char *name) {
        const NameEntry *entry = find_entry(index, scope, name);

        return entry ? entry->value : 0;
}

void name_index_set(NameIndex *index, size_t scope, const char *name, size_t value) {
        NameEntry *entry = find_entry(index, scope, name);

        if (!entry) {
                entry = must(malloc(sizeof(*entry)));
                *entry = (NameEntry){ must(strdup(name)), scope, .ignore_case = index->ignore_case };
                (void) must(tsearch(entry, &index->root, compare_entries));
        }
        entry->value = value;
}
