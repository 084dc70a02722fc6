/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The host's side of the challenge-response handshake. No I/O, clock, random source or logging.
 *
 *   CLOSED --open--> OPENED --prove--> PROVED --commit--> COMMITTED --sign_reply--> CLOSED
 *
 * The packet selects the protocol, FX2 (docs/internals/fx2.md) or v1, for the whole handshake.
 *
 * A step that fails or is called out of order returns false, closes the handshake permanently, and points *ret_reason
 * at a static string for the audit record. A zeroed Handshake authenticates nothing. This module rejects reflected
 * challenges, non-canonical packets and challenges that would get a packet signed; the caller checks replays and
 * policy. */

#include "audit/cause.h"
#include "identity/keyring.h"
#include "protocol/auth.h"
#include "protocol/wire.h"

typedef enum HandshakeState {
        HANDSHAKE_CLOSED = 0,
        HANDSHAKE_OPENED,
        HANDSHAKE_PROVED,
        HANDSHAKE_COMMITTED,
        _HANDSHAKE_STATE_MAX,
} HandshakeState;

typedef struct Handshake {
        HandshakeState state;
        FenceCause cause; /* of a refusal */
        Request request; /* valid from OPENED on */
        bool fx2; /* from OPENED on */
        uint8_t packet[WIRE_PACKET_SIZE];
        const KeyringKey *key; /* borrowed from the keyring given to handshake_open() */
        HashType challenge_hash; /* v1 only */
        /* from PROVED on */
        uint8_t guest_challenge[WIRE_CHALLENGE_SIZE], challenge[WIRE_CHALLENGE_SIZE];
} Handshake;

/* Accepts a canonical packet if a key in the keyring verifies its MAC and its hash type is at least `minimum`. HASH_FX2
 * requires FX2 and at least SHA-256. challenge_hash is for v1: SHA-256 for WIRE_STREAM, the configured one for
 * multicast. *handshake need not be initialized. If the packet can be decoded, handshake->request is valid for the audit record even if
 * the packet is refused. */
[[nodiscard]] bool handshake_open(Handshake *handshake, WireKind kind,
        const uint8_t packet[static WIRE_PACKET_SIZE], const Keyring *keys, HashType minimum,
        HashType challenge_hash, const char **ret_reason);

/* Responds to the guest's challenge and derives ours from 32 random bytes. Refuses a challenge that a host made with
 * any key in the keyring (reflection), that belongs to the other protocol, or that in v1 could be the start of a packet
 * (signing oracle). */
[[nodiscard]] bool handshake_prove(Handshake *handshake, const Keyring *keys,
        const uint8_t guest_challenge[static WIRE_CHALLENGE_SIZE], const uint8_t random[static 32],
        uint8_t ret_response[static WIRE_MAC_SIZE], uint8_t ret_challenge[static WIRE_CHALLENGE_SIZE],
        const char **ret_reason);

/* Verifies the guest's response to our challenge. */
[[nodiscard]] bool handshake_commit(
        Handshake *handshake, const uint8_t guest_response[static WIRE_MAC_SIZE], const char **ret_reason);

/* Computes the tag that authenticates the reply to an FX2 guest. Works once per handshake: false the second time,
 * before COMMITTED, and in v1, which has no tags. */
[[nodiscard]] bool handshake_sign_reply(
        Handshake *handshake, const void *body, size_t size, uint8_t ret_tag[static WIRE_MAC_SIZE]);
