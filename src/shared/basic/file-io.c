/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/file-io.h"

#include "basic/wait.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>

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

int lock_within(int fd, int operation, uint64_t usec) {
        uint64_t deadline_usec = now_monotonic() + usec;

        while (flock(fd, operation | LOCK_NB) < 0) {
                int r = -errno;

                if (r != -EWOULDBLOCK || !wait_interval(USEC_PER_MSEC, deadline_usec))
                        return r;
        }
        return 0;
}

int sync_directory(int dir) {
        _cleanup_close_ int fd = open_readonly(dir, ".", O_DIRECTORY);

        return fd < 0 ? fd : fsync(fd) < 0 ? -errno : 0;
}

const char *unique_draft_name(char ret[static DRAFT_NAME_SIZE]) {
        (void) snprintf(
                ret, DRAFT_NAME_SIZE, ".draft-%d-%" PRIx64 "~", (int) gettid(), clock_usec(CLOCK_REALTIME));
        return ret;
}

static int set_owner(int fd, int dir, const FileContents *c) {
        struct stat st;

        if (c->owner)
                return fchown(fd, c->owner->st_uid, c->owner->st_gid) < 0 ? -errno : 0;
        if (c->mode != 0640)
                return 0;
        return fstat(dir, &st) < 0 || fchown(fd, (uid_t) -1, st.st_gid) < 0 ? -errno : 0;
}

/* Sets the mode last; until then the file is private. */
static int fill(int fd, int dir, const FileContents *c) {
        int r = write_all(fd, c->bytes, c->size);

        if (r >= 0)
                r = write_all(fd, c->trailer, c->trailer_size);
        if (r >= 0)
                r = set_owner(fd, dir, c);
        if (r < 0)
                return r;
        if (c->mode != 0 && c->mode != 0600 && fchmod(fd, c->mode) < 0)
                return -errno;
        return c->durable && fsync(fd) < 0 ? -errno : 0;
}

/* Unlike a rename, a link never replaces a file. */
static int publish(int dir, const char *draft, const char *name, bool is_new) {
        return (is_new ? linkat(dir, draft, dir, name, 0) : renameat(dir, draft, dir, name)) < 0 ? -errno
                                                                                                 : 0;
}

int write_file_at(int dir, const char *name, const FileContents *c) {
        char draft[NAME_MAX + 1];

        if (c->has_other_writers)
                (void) unique_draft_name(draft);
        else if (snprintf(draft, sizeof(draft), "%s~", name) >= (int) sizeof(draft))
                return -ENAMETOOLONG;
        else
                (void) unlinkat(dir, draft, 0);
        _cleanup_close_ int fd = openat(dir, draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        if (fd < 0)
                return -errno;
        int r = fill(fd, dir, c);
        if (r >= 0)
                r = publish(dir, draft, name, c->is_new);
        if (r < 0 || c->is_new)
                (void) unlinkat(dir, draft, 0);
        return r < 0 || !c->durable ? r : sync_directory(dir);
}

int write_file_atomic(const char *path, const FileContents *c) {
        const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
        char directory[PATH_MAX];

        if (snprintf(directory, sizeof(directory), "%.*s.", (int) (name - path), path) >= PATH_MAX)
                return -ENAMETOOLONG;
        _cleanup_close_ int dir = open_readonly(AT_FDCWD, directory, O_PATH | O_DIRECTORY);
        return dir < 0 ? dir : write_file_at(dir, name, c);
}

uint64_t file_time(int dir, const char *path) {
        struct stat st;

        if (fstatat(dir, path, &st, AT_SYMLINK_NOFOLLOW) < 0)
                return errno == ENOENT || errno == ENAMETOOLONG ? 0 : UINT64_MAX;
        return st.st_mtim.tv_sec > 0 ? timespec_usec(&st.st_mtim) : 1;
}

bool path_may_exist(const char *path) {
        return access(path, F_OK) == 0 || (errno != ENOENT && errno != ENOTDIR);
}
