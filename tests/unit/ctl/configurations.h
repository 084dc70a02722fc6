/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The files in tests/data/import. */

#include <criterion/criterion.h>
#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "basic/base.h"

/* The caller frees the text. */
static inline char *configuration_text(const char *name, size_t *ret_size) {
        char path[1024], *text = calloc(1, 65536);

        (void) snprintf(path, sizeof(path), IMPORT_DIR "/%s", name);
        FILE *f = fopen(path, "re");
        cr_assert(f && text, "%s", path);
        *ret_size = fread(text, 1, 65535, f);
        cr_assert_eq(fclose(f), 0);
        return text;
}

static inline int configurations_filter(const struct dirent *entry) {
        return entry->d_name[0] != '.' && !strstr(entry->d_name, ".expected");
}

static inline void configurations_each(void (*each)(const char *name, void *userdata), void *userdata) {
        struct dirent **entries;
        int n = scandir(IMPORT_DIR, &entries, configurations_filter, alphasort);

        cr_assert_gt(n, 0);
        for (int i = 0; i < n; i++) {
                each(entries[i]->d_name, userdata);
                free(entries[i]);
        }
        free(entries);
}
