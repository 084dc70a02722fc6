/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Puts the input into a temporary credentials directory. */

#include "fuzz.h"

#define CREDENTIAL_TEMPLATE "/tmp/fuzz-credential-XXXXXX"

static inline void credential_write(char *directory, const char *name, const uint8_t *data, size_t size) {
        char path[PATH_MAX];

        log_set_max_level(LOG_CRIT);
        check(mkdtemp(directory));
        (void) snprintf(path, sizeof(path), "%s/%s", directory, name);
        check(write_file_atomic(path, &(FileContents){ .bytes = data, .size = size }) == 0);
}

static inline void credential_remove(const char *directory, const char *name) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s/%s", directory, name);
        check(unlink(path) == 0 && rmdir(directory) == 0);
}
