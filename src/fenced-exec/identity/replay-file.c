/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "identity/replay-file.h"
#include "auth.h"
#include "file-io.h"
#include "log.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

enum { CHECKSUM_SIZE = 32, HEADER_SIZE = offsetof(ReplayRing, digests) };

static size_t copy_size(const ReplayRing *ring) {
        return HEADER_SIZE + replay_ring_size(ring) * REPLAY_DIGEST_SIZE;
}

static void set_aside(const char *path) {
        char aside[4096];

        (void) snprintf(aside, sizeof(aside), "%s.bad", path);
        log_warning("%s is damaged or was not written by fenced-exec, so its replay cache is lost: "
                    "recorded requests could be replayed. Renaming it to %s.",
                path, aside);
        if (rename(path, aside) < 0)
                log_warning_errno(errno, "Cannot rename %s to %s: %m", path, aside);
}

/* -EBADMSG for a symlink or anything else that is not a regular file. */
static int open_file(const char *path, int flags, struct stat *ret) {
        _cleanup_close_ int fd = open(path, flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

        if (fd < 0)
                return errno == ELOOP || errno == EISDIR ? -EBADMSG : -errno;
        if (fstat(fd, ret) < 0)
                return -errno;
        if (!S_ISREG(ret->st_mode))
                return -EBADMSG;
        return TAKE(fd, -1);
}

static int map(int fd, ReplayRing **ret) {
        ReplayRing *ring = mmap(NULL, sizeof(*ring), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

        if (ring == MAP_FAILED)
                return -errno;
        *ret = ring;
        return 0;
}

static int map_existing(const char *path, ReplayRing **ret) {
        struct stat st = {};
        ReplayRing *ring = NULL;
        _cleanup_close_ int fd = open_file(path, O_RDWR, &st);

        if (fd < 0)
                return fd;
        if (st.st_size != sizeof(*ring))
                return -EBADMSG;
        int r = map(fd, &ring);
        if (r < 0)
                return r;
        if (!replay_ring_is_valid(ring)) {
                (void) munmap(ring, sizeof(*ring));
                return -EBADMSG;
        }
        *ret = ring;
        return 0;
}

/* Allocates the whole file now, because failing to allocate a page later would raise SIGBUS. */
static int map_new(const char *path, ReplayRing **ret) {
        _cleanup_close_ int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);

        if (fd < 0)
                return -errno;
        int r = -posix_fallocate(fd, 0, sizeof(**ret));
        if (r >= 0)
                r = map(fd, ret);
        if (r < 0)
                (void) unlink(path);
        return r;
}

static int read_exactly(int fd, void *buffer, size_t size) {
        ssize_t n = read_all(fd, buffer, size);

        if (n < 0)
                return (int) n;
        return (size_t) n == size ? 0 : -EBADMSG;
}

/* A copy is the used part of a ring, followed by the SHA-256 of that part. */
static int read_copy(const char *path, ReplayRing *ret) {
        uint8_t expected[CHECKSUM_SIZE], found[CHECKSUM_SIZE];
        struct stat st = {};
        _cleanup_close_ int fd = open_file(path, O_RDONLY, &st);
        int r = fd < 0 ? fd : read_exactly(fd, ret, HEADER_SIZE);

        if (r < 0)
                return r;
        if (!replay_ring_is_valid(ret) || st.st_size != (off_t) (copy_size(ret) + CHECKSUM_SIZE))
                return -EBADMSG;
        r = read_exactly(fd, ret->digests, copy_size(ret) - HEADER_SIZE);
        if (r >= 0)
                r = read_exactly(fd, found, sizeof(found));
        if (r < 0)
                return r;
        auth_sha256(ret, copy_size(ret), expected);
        return memcmp(expected, found, sizeof(found)) == 0 ? 0 : -EBADMSG;
}

static void fill_from_copy(ReplayRing *ring, const char *path) {
        _cleanup_free_ ReplayRing *copy = malloc(sizeof(*copy));
        int r = copy ? read_copy(path, copy) : -ENOMEM;

        if (r >= 0) {
                memcpy(ring->digests, copy->digests, copy_size(copy) - HEADER_SIZE);
                ring->n = copy->n;
        } else if (r == -EBADMSG)
                set_aside(path);
        else if (r != -ENOENT)
                log_warning_errno(r,
                        "Cannot read the replay cache %s: %m. Recorded requests could be replayed.", path);
}

/* Maps or creates the file in /run, and falls back to anonymous memory. NULL if out of memory. */
static ReplayRing *get_ring(const char *path, bool *ret_new) {
        ReplayRing *ring = NULL;
        int r = map_existing(path, &ring);

        *ret_new = r < 0;
        if (r == -EBADMSG)
                set_aside(path);
        if (r == -EBADMSG || r == -ENOENT)
                r = map_new(path, &ring);
        if (r < 0) {
                log_warning_errno(
                        r, "Cannot use %s: %m. If the executor is killed, the replay cache is lost.", path);
                (void) replay_ring_new(&ring);
        }
        return ring;
}

int replay_open(const char *run_path, const char *state_path, Replay **ret) {
        ReplayRing *ring = NULL;
        bool is_new = true;

        if (run_path)
                ring = get_ring(run_path, &is_new);
        else
                (void) replay_ring_new(&ring);
        if (!ring)
                return -ENOMEM;
        if (is_new) {
                replay_ring_init(ring);
                ring->magic = 0; /* a crash must not leave a half-filled ring that looks valid */
                if (state_path)
                        fill_from_copy(ring, state_path);
                __atomic_store_n(&ring->magic, REPLAY_MAGIC, __ATOMIC_RELEASE);
        }
        return replay_new(ring, ret);
}

int replay_save(const Replay *r, const char *state_path) {
        const ReplayRing *ring = replay_ring(r);
        uint8_t checksum[CHECKSUM_SIZE];

        auth_sha256(ring, copy_size(ring), checksum);
        return write_file_atomic(state_path, &(FileContents){ .bytes = ring,
                                                     .size = copy_size(ring),
                                                     .trailer = checksum,
                                                     .trailer_size = sizeof(checksum),
                                                     .durable = true });
}
