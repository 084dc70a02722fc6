/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Vectors that are directories, for formats in which the names of the files, and empty files, have a meaning. git keeps neither times nor
 * empty directories. Targets are relative to the scratch directory. */

#include "golden.h"

typedef struct GoldenPath {
        char text[480]; /* fits into scratch_path() */
} GoldenPath;

static inline GoldenPath golden_join(const char *directory, const char *name) {
        GoldenPath path;

        cr_assert_lt((size_t) snprintf(path.text, sizeof(path.text), "%s/%s", directory, name),
                sizeof(path.text));
        return path;
}

typedef struct GoldenTree {
        char names[32][128]; /* a directory ends with a slash, and precedes its contents */
        size_t n, n_files;
} GoldenTree;

static inline bool golden_is_directory(const char *name) {
        return name[strlen(name) - 1] == '/';
}

static inline void golden_list_directory(const char *root, const char *directory, GoldenTree *tree) {
        _cleanup_(closedirp) DIR *dir = opendir(golden_join(root, directory).text);
        struct stat st;

        cr_assert(dir, "%s/%s", root, directory);
        for (const struct dirent *entry; (entry = readdir(dir));) {
                char name[sizeof(tree->names[0])];

                if (streq(entry->d_name, ".") || streq(entry->d_name, ".."))
                        continue;
                cr_assert_eq(fstatat(dirfd(dir), entry->d_name, &st, 0), 0);
                cr_assert_lt((size_t) snprintf(name, sizeof(name), "%s%s%s", directory, entry->d_name,
                                     S_ISDIR(st.st_mode) ? "/" : ""),
                        sizeof(name));
                cr_assert_lt(tree->n, ELEMENTSOF(tree->names));
                memcpy(tree->names[tree->n++], name, sizeof(name));
                tree->n_files += !S_ISDIR(st.st_mode);
        }
}

static inline GoldenTree golden_list(const char *root) {
        GoldenTree tree = {};

        golden_list_directory(root, "", &tree);
        for (size_t i = 0; i < tree.n; i++)
                if (golden_is_directory(tree.names[i]))
                        golden_list_directory(root, tree.names[i], &tree);
        cr_assert_gt(tree.n_files, 0, "%s", root);
        return tree;
}

typedef struct GoldenFile {
        uint8_t bytes[8192];
        size_t size;
} GoldenFile;

static inline GoldenFile golden_load(const char *root, const char *name) {
        GoldenFile file = {};
        ssize_t n = read_file(AT_FDCWD, golden_join(root, name).text, 0, file.bytes, sizeof(file.bytes));

        cr_assert(n >= 0 && (size_t) n < sizeof(file.bytes), "%s/%s", root, name);
        file.size = (size_t) n;
        return file;
}

/* The target must have the same files, and no others. */
static inline void golden_expect_tree(const char *name, const char *target) {
        const GoldenPath from = golden_join(GOLDEN_DIR, name), to = golden_join(scratch, target);
        const GoldenTree tree = golden_list(from.text);

        cr_expect_eq(golden_list(to.text).n_files, tree.n_files, "%s", name);
        for (size_t i = 0; i < tree.n; i++) {
                if (golden_is_directory(tree.names[i]))
                        continue;
                const GoldenFile golden = golden_load(from.text, tree.names[i]),
                                 written = golden_load(to.text, tree.names[i]);
                cr_expect(
                        written.size == golden.size && memcmp(written.bytes, golden.bytes, golden.size) == 0,
                        "%s/%s", name, tree.names[i]);
        }
}

static inline void golden_install_tree(const char *name, const char *target) {
        const GoldenPath from = golden_join(GOLDEN_DIR, name);
        const GoldenTree tree = golden_list(from.text);

        (void) mkdir(scratch_path(target), 0700);
        for (size_t i = 0; i < tree.n; i++) {
                const GoldenPath to = golden_join(target, tree.names[i]);

                if (golden_is_directory(to.text)) {
                        (void) mkdir(scratch_path(to.text), 0700);
                        continue;
                }
                const GoldenFile file = golden_load(from.text, tree.names[i]);
                scratch_write(to.text, file.bytes, file.size, 0600);
        }
}

/* Gives an installed file the time that the README states for it. */
static inline void golden_set_time(const char *target, time_t sec) {
        cr_assert_eq(
                utimensat(AT_FDCWD, scratch_path(target), (const struct timespec[]){ { sec }, { sec } }, 0),
                0, "%s", target);
}

static inline void golden_expect_time(const char *target, time_t sec) {
        struct stat st;

        cr_assert_eq(stat(scratch_path(target), &st), 0, "%s", target);
        cr_expect(st.st_mtim.tv_sec == sec && st.st_mtim.tv_nsec == 0, "%s", target);
}
