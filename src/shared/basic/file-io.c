/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/file-io.h"

#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

int open_readonly(int dir, const char *path, int flags) {
        int fd = openat(dir, path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK | flags);

        return fd < 0 ? -errno : fd;
}

ssize_t read_all(int fd, void *buffer, size_t size) {
        size_t done = 0;

        for (ssize_t n = 1; n != 0 && done < size; done += (size_t) n) {
                n = TEMP_FAILURE_RETRY(read(fd, (uint8_t *) buffer + done, size - done));
                if (n < 0)
                        return -errno;
        }
        return (ssize_t) done;
}

ssize_t read_file(int dir, const char *path, int flags, void *buffer, size_t size) {
        _cleanup_close_ int fd = open_readonly(dir, path, flags);

        return fd < 0 ? fd : read_all(fd, buffer, size);
}

ssize_t read_file_string(int dir, const char *path, int flags, char *buffer, size_t size) {
        ssize_t n = read_file(dir, path, flags, buffer, size - 1);

        buffer[n > 0 ? n : 0] = '\0';
        return n;
}

ssize_t read_all_alloc(int fd, size_t max, char **ret) {
        _cleanup_free_ char *text = NULL;

        for (size_t done = 0, size = 4096;; size *= 2) {
                size = size > max ? max + 1 : size;
                char *larger = realloc(text, size);
                if (!larger)
                        return -ENOMEM;
                text = larger;
                ssize_t n = read_all(fd, text + done, size - done);
                if (n < 0)
                        return n;
                done += (size_t) n;
                if (done > max)
                        return -EFBIG;
                if (done < size) {
                        text[done] = '\0';
                        *ret = TAKE(text, NULL);
                        return (ssize_t) done;
                }
        }
}

ssize_t read_file_alloc(int dir, const char *path, size_t max, char **ret) {
        _cleanup_close_ int fd = open_readonly(dir, path, 0);

        return fd < 0 ? fd : read_all_alloc(fd, max, ret);
}

int write_all(int fd, const void *buffer, size_t size) {
        for (size_t done = 0; done < size;) {
                ssize_t n = write(fd, (const uint8_t *) buffer + done, size - done);

                if (n < 0 && errno != EINTR)
                        return -errno;
                done += n > 0 ? (size_t) n : 0;
        }
        return 0;
}

static int fill(int fd, const char *directory, const FileContents *c) {
        struct stat st;
        int r = write_all(fd, c->bytes, c->size);

        if (r < 0)
                return r;
        r = write_all(fd, c->trailer, c->trailer_size);
        if (r < 0)
                return r;
        if (c->world_readable && fchmod(fd, 0644) < 0)
                return -errno;
        if (c->group_readable &&
                (stat(directory, &st) < 0 || fchown(fd, (uid_t) -1, st.st_gid) < 0 || fchmod(fd, 0640) < 0))
                return -errno;
        return c->durable && fsync(fd) < 0 ? -errno : 0;
}

int write_file_atomic(const char *path, const FileContents *c) {
        char draft[PATH_MAX], copy[PATH_MAX];

        if (snprintf(draft, sizeof(draft), "%s~", path) >= PATH_MAX)
                return -ENAMETOOLONG;
        COPY_STRING(copy, path);
        const char *directory = dirname(copy);
        (void) unlink(draft);
        _cleanup_close_ int fd = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600), dir = -1;
        int r = fd < 0 ? -errno : fill(fd, directory, c);
        if (r >= 0 && rename(draft, path) < 0)
                r = -errno;
        if (r < 0)
                (void) unlink(draft);
        if (r < 0 || !c->durable)
                return r;
        dir = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        return dir < 0 || fsync(dir) < 0 ? -errno : 0;
}

bool path_may_exist(const char *path) {
        return access(path, F_OK) == 0 || (errno != ENOENT && errno != ENOTDIR);
}
