/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "identity/replay.h"

#include "basic/file-io.h"
#include "basic/log.h"
#include "protocol/auth.h"
#include "state/files.h"

#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>

/* A few hundred requests touch every page of the chain heads, so there are few: a full ring has eight entries in a chain. */
enum { N_CHAINS = REPLAY_MAX / 8 };

/* A hash table. Only key holders can add digests, so unauthenticated clients cannot lengthen a chain. An entry is a slot
 * index plus 1; 0 ends a chain. */
struct Replay {
        ReplayRing *ring;
        uint32_t chains[N_CHAINS];
        uint32_t next[REPLAY_MAX];
};

size_t replay_ring_size(const ReplayRing *ring) {
        return ring->n < REPLAY_MAX ? ring->n : REPLAY_MAX;
}

static void replay_ring_init(ReplayRing *ring) {
        memset(ring, 0, offsetof(ReplayRing, digests));
        ring->version = REPLAY_VERSION;
        ring->capacity = REPLAY_MAX;
        ring->magic = REPLAY_MAGIC;
}

bool replay_ring_is_valid(const ReplayRing *ring) {
        static const uint64_t zero[ELEMENTSOF(ring->unused)] = {};

        return ring->magic == REPLAY_MAGIC && ring->version == REPLAY_VERSION &&
               ring->capacity == REPLAY_MAX && memcmp(ring->unused, zero, sizeof(zero)) == 0;
}

static uint32_t *chain_of(Replay *replay, const uint8_t digest[static REPLAY_DIGEST_SIZE]) {
        uint32_t hash;

        memcpy(&hash, digest, sizeof(hash));
        return replay->chains + hash % N_CHAINS;
}

static void link_entry(Replay *replay, uint32_t slot) {
        uint32_t *chain = chain_of(replay, replay->ring->digests[slot]);

        replay->next[slot] = *chain;
        *chain = slot + 1;
}

static void unlink_entry(Replay *replay, uint32_t slot) {
        uint32_t *p = chain_of(replay, replay->ring->digests[slot]);

        while (*p != slot + 1)
                p = &replay->next[*p - 1];
        *p = replay->next[slot];
}

int replay_ring_new(ReplayRing **ret) {
        ReplayRing *ring =
                mmap(NULL, sizeof(*ring), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

        if (ring == MAP_FAILED)
                return -errno;
        replay_ring_init(ring);
        *ret = ring;
        return 0;
}

static ReplayRing *replay_ring_free(ReplayRing *ring) {
        if (ring)
                (void) munmap(ring, sizeof(*ring));
        return NULL;
}

int replay_new(ReplayRing *ring, Replay **ret) {
        Replay *replay = calloc(1, sizeof(*replay));

        if (!replay) {
                replay_ring_free(ring);
                return -ENOMEM;
        }
        replay->ring = ring;
        for (size_t i = 0; i < replay_ring_size(ring); i++)
                link_entry(replay, (uint32_t) i);
        *ret = replay;
        return 0;
}

Replay *replay_free(Replay *replay) {
        if (replay)
                replay_ring_free(replay->ring);
        free(replay);
        return NULL;
}

static bool contains(Replay *replay, const uint8_t digest[static REPLAY_DIGEST_SIZE]) {
        for (uint32_t i = *chain_of(replay, digest); i != 0; i = replay->next[i - 1])
                if (memcmp(replay->ring->digests[i - 1], digest, REPLAY_DIGEST_SIZE) == 0)
                        return true;
        return false;
}

bool replay_is_fresh(Replay *replay, const uint8_t packet[static WIRE_PACKET_SIZE]) {
        uint32_t slot = (uint32_t) (replay->ring->n % REPLAY_MAX);
        uint8_t digest[32];

        auth_sha256(packet, WIRE_PACKET_SIZE, digest);
        if (contains(replay, digest))
                return false;
        if (replay->ring->n >= REPLAY_MAX)
                unlink_entry(replay, slot);
        memcpy(replay->ring->digests[slot], digest, REPLAY_DIGEST_SIZE);
        /* a crash before this line loses only this packet */
        __atomic_store_n(&replay->ring->n, replay->ring->n + 1, __ATOMIC_RELEASE);
        link_entry(replay, slot);
        return true;
}

const ReplayRing *replay_ring(const Replay *replay) {
        return replay->ring;
}

/* --- files --- */

enum { CHECKSUM_SIZE = 32, HEADER_SIZE = offsetof(ReplayRing, digests) };

static size_t copy_size(const ReplayRing *ring) {
        return HEADER_SIZE + replay_ring_size(ring) * REPLAY_DIGEST_SIZE;
}

static void set_aside(StateDir dir) {
        log_warning("%s/" REPLAY_NAME
                    " is damaged or was not written by fenced-exec, so its replay cache is lost: "
                    "recorded requests could be replayed. Renaming it to " REPLAY_NAME ".bad.",
                state_dir_path(dir));
        int r = state_rename(dir, REPLAY_NAME, dir, REPLAY_NAME ".bad", 0);
        if (r < 0)
                log_warning_errno(r, "Cannot rename %s/" REPLAY_NAME ": %m", state_dir_path(dir));
}

/* -EBADMSG for a symlink or anything else that is not a regular file. */
static int open_file(StateDir dir, int flags, struct stat *ret) {
        _cleanup_close_ int fd = state_open(dir, REPLAY_NAME, flags);

        return fd < 0 ? fd : fstat(fd, ret) < 0 ? -errno : TAKE(fd, -1);
}

static int map_ring(int fd, ReplayRing **ret) {
        ReplayRing *ring = mmap(NULL, sizeof(*ring), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

        if (ring == MAP_FAILED)
                return errno > 0 ? -errno : -EIO;
        *ret = ring;
        return 0;
}

static int map_existing(StateDir dir, ReplayRing **ret) {
        struct stat st = {};
        ReplayRing *ring = NULL;
        _cleanup_close_ int fd = open_file(dir, O_RDWR, &st);

        if (fd < 0)
                return fd;
        if (st.st_size != sizeof(*ring))
                return -EBADMSG;
        int r = map_ring(fd, &ring);
        if (r < 0)
                return r;
        assert(ring);
        if (!replay_ring_is_valid(ring)) {
                (void) munmap(ring, sizeof(*ring));
                return -EBADMSG;
        }
        *ret = ring;
        return 0;
}

/* Allocates the whole file now, because failing to allocate a page later would raise SIGBUS. */
static int map_new(StateDir dir, ReplayRing **ret) {
        _cleanup_close_ int fd = state_open(dir, REPLAY_NAME, O_RDWR | O_CREAT | O_EXCL);

        if (fd < 0)
                return fd;
        int r = -posix_fallocate(fd, 0, sizeof(**ret));
        if (r >= 0)
                r = map_ring(fd, ret);
        if (r < 0)
                (void) state_remove(dir, REPLAY_NAME);
        return r;
}

static int read_exactly(int fd, void *buffer, size_t size) {
        ssize_t n = read_all(fd, buffer, size);

        if (n < 0)
                return (int) n;
        return (size_t) n == size ? 0 : -EBADMSG;
}

/* A copy is the used part of a ring, followed by the SHA-256 of that part. */
static int read_copy(StateDir dir, ReplayRing *ret) {
        uint8_t expected[CHECKSUM_SIZE], found[CHECKSUM_SIZE];
        struct stat st = {};
        _cleanup_close_ int fd = open_file(dir, O_RDONLY, &st);
        int r = fd < 0 ? fd : read_exactly(fd, ret, HEADER_SIZE);

        if (r < 0)
                return r;
        if (!replay_ring_is_valid(ret) || st.st_size != (off_t) (copy_size(ret) + CHECKSUM_SIZE))
                return -EBADMSG;
        r = read_exactly(fd, ret->digests, copy_size(ret) - HEADER_SIZE);
        if (r < 0)
                return r;
        r = read_exactly(fd, found, sizeof(found));
        if (r < 0)
                return r;
        auth_sha256(ret, copy_size(ret), expected);
        return memcmp(expected, found, sizeof(found)) == 0 ? 0 : -EBADMSG;
}

static void fill_from_copy(ReplayRing *ring, StateDir dir) {
        _cleanup_free_ ReplayRing *copy = malloc(sizeof(*copy));
        int r = copy ? read_copy(dir, copy) : -ENOMEM;

        if (r >= 0) {
                memcpy(ring->digests, copy->digests, copy_size(copy) - HEADER_SIZE);
                ring->n = copy->n;
        } else if (r == -EBADMSG)
                set_aside(dir);
        else if (r != -ENOENT)
                log_warning_errno(r,
                        "Cannot read the replay cache %s/" REPLAY_NAME
                        ": %m. Recorded requests could be replayed.",
                        state_dir_path(dir));
}

/* Maps or creates the file in /run, and falls back to anonymous memory. NULL if out of memory. */
static ReplayRing *get_ring(StateDir dir, bool *ret_new) {
        ReplayRing *ring = NULL;
        int r = map_existing(dir, &ring);

        *ret_new = r < 0;
        if (r == -EBADMSG)
                set_aside(dir);
        if (r == -EBADMSG || r == -ENOENT)
                r = map_new(dir, &ring);
        if (r < 0) {
                log_warning_errno(r,
                        "Cannot use %s/" REPLAY_NAME
                        ": %m. If the executor is killed, the replay cache is lost.",
                        state_dir_path(dir));
                (void) replay_ring_new(&ring);
        }
        return ring;
}

int replay_open(StateDir run, StateDir stored, Replay **ret) {
        ReplayRing *ring = NULL;
        bool is_new = true;

        if (run != DIR_NONE)
                ring = get_ring(run, &is_new);
        else
                (void) replay_ring_new(&ring);
        if (!ring)
                return -ENOMEM;
        if (is_new) {
                replay_ring_init(ring);
                ring->magic = 0; /* a crash must not leave a half-filled ring that looks valid */
                fill_from_copy(ring, stored);
                __atomic_store_n(&ring->magic, REPLAY_MAGIC, __ATOMIC_RELEASE);
        }
        return replay_new(ring, ret);
}

int replay_save(const Replay *replay, StateDir stored) {
        const ReplayRing *ring = replay_ring(replay);
        uint8_t checksum[CHECKSUM_SIZE];

        auth_sha256(ring, copy_size(ring), checksum);
        return state_write_bytes(stored, REPLAY_NAME,
                &(FileContents){ .bytes = ring,
                        .size = copy_size(ring),
                        .trailer = checksum,
                        .trailer_size = sizeof(checksum) },
                0);
}
