/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Access to the files of one release: GOLDEN_DIR is its directory in tests/vectors. */

#include "samples.h"
#include "scratch.h"

/* Returns the size of the file, which must fit into the buffer. */
static inline size_t golden_read(const char *name, void *buffer, size_t size) {
        char path[4096];

        (void) snprintf(path, sizeof(path), GOLDEN_DIR "/%s", name);
        _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC);
        cr_assert_geq(fd, 0, "%s", path);
        ssize_t n = read(fd, buffer, size);
        cr_assert(n > 0 && (size_t) n < size, "%s", path);
        return (size_t) n;
}

static inline void golden_expect(const char *name, const void *bytes, size_t size) {
        uint8_t golden[8192];

        cr_assert_eq(golden_read(name, golden, sizeof(golden)), size, "%s", name);
        cr_expect_arr_eq(bytes, golden, size, "%s", name);
}

/* Copies the file to the scratch directory, with the mode of a state file. */
static inline void golden_install(const char *name, const char *target) {
        uint8_t golden[8192];

        scratch_write(target, golden, golden_read(name, golden, sizeof(golden)), 0600);
}
