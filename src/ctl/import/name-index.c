/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A hash table with linear probing, at most half full. hsearch(3) cannot grow, and tsearch(3) is not linear. */

#include "import/name-index.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

struct NameEntry {
        char *name; /* NULL: the slot is free */
        size_t scope, value;
        uint64_t hash;
};

/* FNV-1a, with the high bits folded into the low ones that select the slot. */
static uint64_t hash_of(const NameIndex *index, size_t scope, const char *name) {
        const uint64_t prime = UINT64_C(0x100000001b3);
        uint64_t h = (UINT64_C(0xcbf29ce484222325) ^ scope) * prime;

        for (const unsigned char *p = (const unsigned char *) name; *p; p++)
                h = (h ^ (unsigned) (index->ignore_case ? tolower(*p) : *p)) * prime;
        return h ^ h >> 32;
}

/* Returns the entry, or the free slot for it. */
static NameEntry *find(const NameIndex *index, uint64_t hash, size_t scope, const char *name) {
        for (uint64_t i = hash;; i++) {
                NameEntry *e = &index->slots[i & (index->n_slots - 1)];

                if (!e->name || (e->hash == hash && e->scope == scope &&
                                        (index->ignore_case ? strcasecmp : strcmp)(e->name, name) == 0))
                        return e;
        }
}

static int grow(NameIndex *index) {
        NameIndex larger = *index;

        larger.n_slots = index->n_slots == 0 ? 16 : 2 * index->n_slots;
        larger.slots = calloc(larger.n_slots, sizeof(*larger.slots));
        if (!larger.slots)
                return -ENOMEM;
        for (size_t i = 0; i < index->n_slots; i++) {
                const NameEntry *e = &index->slots[i];

                if (e->name)
                        *find(&larger, e->hash, e->scope, e->name) = *e;
        }
        free(index->slots);
        *index = larger;
        return 0;
}

void name_index_done(NameIndex *index) {
        for (size_t i = 0; i < index->n_slots; i++)
                free(index->slots[i].name);
        free(index->slots);
        *index = (NameIndex){};
}

size_t name_index_get(const NameIndex *index, size_t scope, const char *name) {
        return index->n_slots > 0 ? find(index, hash_of(index, scope, name), scope, name)->value : 0;
}

int name_index_set(NameIndex *index, size_t scope, const char *name, size_t value) {
        uint64_t hash = hash_of(index, scope, name);

        if (2 * index->n >= index->n_slots && grow(index) < 0)
                return -ENOMEM;
        NameEntry *e = find(index, hash, scope, name);
        if (!e->name) {
                *e = (NameEntry){ .name = strdup(name), .scope = scope, .hash = hash };
                if (!e->name)
                        return -ENOMEM;
                index->n++;
        }
        e->value = value;
        return 0;
}
