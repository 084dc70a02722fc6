/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The replay cache. A guest that retransmits uses new random bytes, so an identical packet is either a replay or a
 * network duplicate. Both are refused.
 *
 * A ring holds digests of the last REPLAY_MAX packets. If it is mapped from a file, it survives a
 * restart. */

#include "protocol/wire.h"
#include "state/directories.h"

enum { REPLAY_MAX = 65536, REPLAY_DIGEST_SIZE = 16 };

/* The ring, in host byte order. */
typedef struct ReplayRing {
        uint64_t magic; /* REPLAY_MAGIC */
        uint32_t version; /* REPLAY_VERSION */
        uint32_t capacity; /* REPLAY_MAX */
        uint64_t n; /* packets ever seen; the next is written to slot n % REPLAY_MAX, then counted */
        uint64_t unused[5]; /* 0 */
        /* Half a SHA-256 is enough: a collision helps only an attacker who already has the key. */
        uint8_t digests[REPLAY_MAX][REPLAY_DIGEST_SIZE];
} ReplayRing;

#define REPLAY_MAGIC UINT64_C(0x0a79616c70657266) /* "freplay\n" */
enum { REPLAY_VERSION = 1 };

/* The number of slots in use. */
size_t replay_ring_size(const ReplayRing *ring);

/* An empty ring in memory. */
int replay_ring_new(ReplayRing **ret);

[[nodiscard]] bool replay_ring_is_valid(const ReplayRing *ring);

typedef struct Replay Replay;

/* Takes ownership of a valid ring from mmap(2), even on failure. */
int replay_new(ReplayRing *ring, Replay **ret);
Replay *replay_free(Replay *replay);
DEFINE_CLEANUP(Replay *, replay_free)

/* True if the packet was not seen before; records it. Verify the MAC first, or unauthenticated clients could flush old
 * packets from the ring. */
[[nodiscard]] bool replay_is_fresh(Replay *replay, const uint8_t packet[static WIRE_PACKET_SIZE]);

const ReplayRing *replay_ring(const Replay *replay);

/* Persists the replay cache. The ring is mapped from a file in /run (tmpfs), so no request waits for a disk and a crash
 * loses nothing. A clean shutdown also saves a copy to disk, which is read after a reboot. A power failure loses the
 * packets since the last copy. */

#define REPLAY_NAME "replay" /* of both files */

/* Starts empty if there is no usable file. Renames a bad file to NAME.bad and logs that. Either directory may be DIR_NONE. Fails
 * only with -ENOMEM. */
int replay_open(StateDir run, StateDir stored, Replay **ret);

/* Replaces the copy atomically and syncs it to disk. */
int replay_save(const Replay *replay, StateDir stored);
