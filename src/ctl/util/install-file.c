/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/install-file.h"

#include "basic/file-io.h"
#include "util/output.h"

#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>

char *hidden_path(const char *path, const char *suffix) {
        const char *name = strrchr(path, '/') + 1;

        return text_format("%.*s.%s.%s", (int) (name - path), path, name, suffix);
}

int install_new_file(const char *path, const void *bytes, size_t size, mode_t mode) {
        _cleanup_free_ char *parent = must(strdup(path));
        struct stat directory;

        if (stat(dirname(parent), &directory) < 0)
                return -errno;
        return write_file_atomic(path, &(FileContents){ .bytes = bytes,
                                               .size = size,
                                               .mode = mode,
                                               .owner = &directory,
                                               .durable = true,
                                               .is_new = true,
                                               .has_other_writers = true });
}

int replace_file(const char *path, const char *text) {
        struct stat old = { .st_mode = 0644 };

        if (stat(path, &old) < 0 && errno != ENOENT)
                return -errno;
        return write_file_atomic(path, &(FileContents){ .bytes = text,
                                               .size = strlen(text),
                                               .mode = old.st_mode & 0777,
                                               .owner = &old,
                                               .durable = true,
                                               .has_other_writers = true });
}
