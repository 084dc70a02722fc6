/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Access to the files in GOLDEN_DIR, which is tests/data/vectors/formats. */

#include "basic/file-io.h"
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

static inline void golden_expect_text(const char *name, const char *text) {
        cr_assert(text, "%s", name);
        golden_expect(name, text, strlen(text));
}

/* Compares a file that the test has written. */
static inline void golden_expect_file(const char *name, const char *path) {
        uint8_t written[8192];
        ssize_t n = read_file(AT_FDCWD, path, 0, written, sizeof(written));

        cr_assert_gt(n, 0, "%s", path);
        golden_expect(name, written, (size_t) n);
}

/* Copies the file to the scratch directory, with the mode of a state file. */
static inline void golden_install(const char *name, const char *target) {
        uint8_t golden[8192];

        scratch_write(target, golden, golden_read(name, golden, sizeof(golden)), 0600);
}

typedef struct InstalledPath {
        StateDir dir; /* DIR_NONE: `name` is the whole path */
        const char *name; /* NULL: the directory itself */
} InstalledPath;

/* The vector has a line for each. */
static inline void golden_expect_paths(const char *name, const InstalledPath *paths, size_t n) {
        char text[1024] = "";

        for (const InstalledPath *p = paths; p < paths + n; p++)
                (void) snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s%s%s\n",
                        p->dir == DIR_NONE ? "" : state_dir_rules(p->dir)->path,
                        p->dir != DIR_NONE && p->name ? "/" : "", p->name ?: "");
        golden_expect_text(name, text);
}

static inline void set_up_exec_state(void) {
        scratch_set_up();
        scratch_relocate(DIR_EXEC_STATE, ".");
}

static inline void set_up_exec_run(void) {
        scratch_set_up();
        scratch_relocate(DIR_EXEC_RUN, ".");
}
