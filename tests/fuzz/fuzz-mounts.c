/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Input: a mount table (any user can add names to it through FUSE), a NUL and a path. The mount that is found must be
 * in the table, and its mount point must be the path or one of its ancestors. */

#include <string.h>

#include "storage/search.h"

#define check(x) ((x) ? (void) 0 : __builtin_trap())

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        size_t n = strnlen((const char *) data, size);
        char *text = strndup((const char *) data, n);
        _cleanup_free_ char *path =
                n < size ? strndup((const char *) data + n + 1, size - n - 1) : strdup("/srv/vm");
        Mounts m = {};

        check(text && path);
        if (mounts_parse(text, &m) < 0) {
                check(!m.list);
                free(text);
                return 0;
        }
        if (path[0] == '/') {
                const Mount *found = mounts_find(&m, path);
                size_t length = found ? strlen(found->point) : 0;

                check(!found || (found >= m.list && found < m.list + m.n));
                check(!found || strncmp(found->point, path, length) == 0);
                check(!found || length == 1 || path[length] == '/' || path[length] == '\0');
        }
        mounts_done(&m);
        return 0;
}
