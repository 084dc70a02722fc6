/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The guest's side of the mutual authentication (docs/fx2.md). Does no I/O, and uses no clock or
 * random source.
 *
 *   HANDSHAKE_PROOF --the host answers our challenge--> HANDSHAKE_PROVED (then see reply-parser.h)
 *        '--anything else--> HANDSHAKE_REFUSED
 *
 * We always say that we speak FX2. If the host answers in FX2, its answer must be in FX2 as well.
 * With a raw key, the host may answer in v1. But if its challenge then shows that the host knows
 * FX2, an attacker is in between. With a key for FX2 only, v1 is refused. */

#include "auth-fx2.h"
#include "auth.h"
#include "base.h"

typedef enum HandshakeState {
        HANDSHAKE_REFUSED = 0,
        HANDSHAKE_PROOF,
        HANDSHAKE_PROVED,
} HandshakeState;

enum {
        HANDSHAKE_PROOF_SIZE = WIRE_MAC_SIZE + WIRE_CHALLENGE_SIZE,
        SENT_MAX = 64,
};

/* The newest packets of one request. Each has its own random bytes. The host's proof covers the
 * packet that the host has received. With multicast, we cannot know which packet that is. */
typedef struct Sent {
        uint8_t packets[SENT_MAX][WIRE_PACKET_SIZE];
        size_t n, next; /* once the array is full, `next` is the oldest packet */
} Sent;

void sent_add(Sent *s, const uint8_t packet[static WIRE_PACKET_SIZE]);

typedef struct Handshake {
        HandshakeState state;
        bool fx2; /* PROVED: the answer must end with a tag over `transcript` */
        const AuthKey *key;
        HashType hash; /* of the challenges of v1 */
        uint8_t challenge[WIRE_CHALLENGE_SIZE]; /* ours, to be sent */
        uint8_t response[WIRE_MAC_SIZE]; /* to the host's challenge; to be sent once PROVED */
        Fx2Transcript transcript;
        const char *reason; /* why REFUSED; static storage */
} Handshake;

void handshake_start(
        Handshake *c, const AuthKey *key, HashType hash, const uint8_t random[static WIRE_FX2_RANDOM_SIZE]);

/* Takes the host's response to our challenge, followed by the host's own challenge. True when the
 * host proved that it has the key, in FX2 over one of the packets. */
bool handshake_prove(Handshake *c, const Sent *sent, const uint8_t proof[static HANDSHAKE_PROOF_SIZE]);
