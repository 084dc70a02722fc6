/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The host's side of challenge and response. Pure: no descriptor, clock, random source or log.
 *
 *   CLOSED --open--> OPENED --prove--> PROVED --commit--> COMMITTED --seal--> CLOSED
 *
 * The packet says which protocol this is, FX2 (docs/fx2.md) or v1. Nothing later can change that.
 *
 * A step returns true only if everything was right. Otherwise, also if it is called out of order,
 * it closes the session for good and points *ret_reason at a static sentence for the audit. A
 * session that is zero authenticates nobody. This is where H1, H2 and H3 of the threat model are;
 * the caller checks for replays and asks policy. */

#include "auth.h"
#include "base.h"
#include "identity/keyring.h"
#include "wire.h"

typedef enum HandshakeState {
        HANDSHAKE_CLOSED = 0,
        HANDSHAKE_OPENED,
        HANDSHAKE_PROVED,
        HANDSHAKE_COMMITTED,
        _HANDSHAKE_STATE_MAX,
} HandshakeState;

typedef struct Handshake {
        HandshakeState state;
        Request request; /* valid from OPENED on */
        bool fx2; /* from OPENED on */
        uint8_t packet[WIRE_PACKET_SIZE];
        const KeyringKey *key; /* lives as long as the ring given to handshake_open() */
        HashType challenge_hash; /* of v1 */
        /* from PROVED on */
        uint8_t guest_challenge[WIRE_CHALLENGE_SIZE], challenge[WIRE_CHALLENGE_SIZE];
} Handshake;

/* Takes a packet in canonical form if a key of the ring verifies its MAC and its hash type is at
 * least `minimum`. HASH_FX2 means: the packet must say FX2 and have at least SHA-256.
 * challenge_hash is for v1: SHA-256 for WIRE_STREAM, the configured one for multicast. *s need not
 * be initialised. If the packet can be decoded, s->request is valid even if the packet is refused:
 * the audit shows it. */
bool handshake_open(Handshake *s, WireKind kind, const uint8_t packet[static WIRE_PACKET_SIZE],
        const Keyring *keys, HashType minimum, HashType challenge_hash, const char **ret_reason);

/* Answers the guest's challenge and makes our own from 32 random bytes. Refuses a challenge that a
 * host made with any key of the ring (H1), that belongs to the other protocol, or that in v1 could
 * be the beginning of a packet (H3). */
bool handshake_prove(Handshake *s, const Keyring *keys,
        const uint8_t guest_challenge[static WIRE_CHALLENGE_SIZE], const uint8_t random[static 32],
        uint8_t ret_response[static WIRE_MAC_SIZE], uint8_t ret_challenge[static WIRE_CHALLENGE_SIZE],
        const char **ret_reason);

/* Checks the guest's answer to our challenge. */
bool handshake_commit(
        Handshake *s, const uint8_t guest_response[static WIRE_MAC_SIZE], const char **ret_reason);

/* Makes the tag that proves to an FX2 guest that the result comes from us. Only once for each
 * session: false the second time, before COMMITTED, and in v1, which has no tags. */
bool handshake_sign_reply(
        Handshake *s, const void *body, size_t size, uint8_t ret_tag[static WIRE_MAC_SIZE]);
