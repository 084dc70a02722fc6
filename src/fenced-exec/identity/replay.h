/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The replay cache. A guest that retransmits uses new random bytes, so an identical packet is either a replay or a
 * network duplicate. Both are refused.
 *
 * A ring holds digests of the last REPLAY_MAX packets. If it is mapped from a file (replay-file.h), it survives a
 * restart. */

#include "base.h"
#include "wire.h"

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
ReplayRing *replay_ring_free(ReplayRing *ring);
DEFINE_CLEANUP(ReplayRing *, replay_ring_free)

void replay_ring_init(ReplayRing *ring);
bool replay_ring_is_valid(const ReplayRing *ring);

typedef struct Replay Replay;

/* Takes ownership of a valid ring from mmap(2), even on failure. */
int replay_new(ReplayRing *ring, Replay **ret);
Replay *replay_free(Replay *r);
DEFINE_CLEANUP(Replay *, replay_free)

/* True if the packet was not seen before; records it. Verify the MAC first, or unauthenticated clients could flush old
 * packets from the ring. */
bool replay_is_fresh(Replay *r, const uint8_t packet[static WIRE_PACKET_SIZE]);

const ReplayRing *replay_ring(const Replay *r);
