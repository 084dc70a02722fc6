/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The guest's side of the mutual authentication (docs/internals/fx2.md). Uses no I/O, clock or random source.
 *
 *   HANDSHAKE_PROOF --valid response to our challenge--> HANDSHAKE_PROVED (then see reply-parser.h)
 *        '--anything else--> HANDSHAKE_REFUSED
 *
 * The agent always offers FX2. After an FX2 proof, the reply must be FX2 too. A v1 proof is accepted only with a raw
 * key, and only if the host's challenge lacks the FX2 mark, which would reveal a downgrade attack. */

#include "protocol/auth-fx2.h"
#include "protocol/auth.h"

typedef enum GuestHandshakeState {
        HANDSHAKE_REFUSED = 0,
        HANDSHAKE_PROOF,
        HANDSHAKE_PROVED,
} GuestHandshakeState;

enum {
        HANDSHAKE_PROOF_SIZE = WIRE_MAC_SIZE + WIRE_CHALLENGE_SIZE,
        SENT_MAX = 64,
};

/* The latest packets of one request, each with its own nonce. The host's proof covers the packet that it received,
 * which with multicast can be any of them. */
typedef struct SentPackets {
        uint8_t packets[SENT_MAX][WIRE_PACKET_SIZE];
        size_t n, next; /* once the array is full, `next` is the oldest packet */
} SentPackets;

void sent_add(SentPackets *s, const uint8_t packet[static WIRE_PACKET_SIZE]);

typedef struct GuestHandshake {
        GuestHandshakeState state;
        bool fx2; /* PROVED: the reply must end with a tag over `transcript` */
        const AuthKey *key;
        HashType hash; /* for v1 challenges */
        uint8_t challenge[WIRE_CHALLENGE_SIZE]; /* ours, to be sent */
        uint8_t response[WIRE_MAC_SIZE]; /* to the host's challenge; to be sent once PROVED */
        Fx2Transcript transcript;
        const char *reason; /* why REFUSED; static storage */
} GuestHandshake;

void handshake_start(GuestHandshake *handshake, const AuthKey *key, HashType hash,
        const uint8_t random[static WIRE_FX2_RANDOM_SIZE]);

/* `proof` is the host's response to our challenge, followed by its own challenge. Returns true if the host has
 * authenticated (in FX2, over one of the sent packets). */
bool handshake_prove(GuestHandshake *handshake, const SentPackets *sent,
        const uint8_t proof[static HANDSHAKE_PROOF_SIZE]);
