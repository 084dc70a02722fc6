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

/* Sets the mode last; until then the file is private. */
static int fill_file(int fd, const void *bytes, size_t size, const struct stat *like) {
        int r = write_all(fd, bytes, size);

        if (r < 0)
                return r;
        if (fchown(fd, like->st_uid, like->st_gid) < 0 || fchmod(fd, like->st_mode & 0777) < 0 ||
                fsync(fd) < 0)
                return -errno;
        return 0;
}

/* like: the owner and mode, or NULL for a new file. Unlike rename(), link() never replaces a file. */
static int write_through_draft(
        const char *path, const void *bytes, size_t size, mode_t mode, const struct stat *like) {
        _cleanup_free_ char *draft = hidden_path(path, "XXXXXX"), *parent = must(strdup(path));
        _cleanup_close_ int directory = open(dirname(parent), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        struct stat st;

        if (directory < 0 || fstat(directory, &st) < 0)
                return -errno;
        st.st_mode = mode;
        _cleanup_close_ int fd = mkostemp(draft, O_CLOEXEC);
        if (fd < 0)
                return -errno;
        int r = fill_file(fd, bytes, size, like ?: &st);
        if (r >= 0 && (like ? rename(draft, path) : link(draft, path)) < 0)
                r = -errno;
        (void) unlink(draft);
        (void) fsync(directory);
        return r;
}

int install_new_file(const char *path, const void *bytes, size_t size, mode_t mode) {
        return write_through_draft(path, bytes, size, mode, NULL);
}

int replace_file(const char *path, const char *text) {
        struct stat st = { .st_mode = 0644 };

        if (stat(path, &st) < 0 && errno != ENOENT)
                return -errno;
        return write_through_draft(path, text, strlen(text), 0, &st);
}
