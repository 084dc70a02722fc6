/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* FX2: mutual authentication and an authenticated reply (docs/internals/fx2.md). No I/O. Each proof is an HMAC-SHA-512 over the
 * transcript, with its own derived key. If OpenSSL fails, these functions abort or verification fails. */

#include "protocol/auth.h"

#include <openssl/types.h>

/* What both sides have seen: the packet, the guest's challenge, the host's challenge. */
typedef struct Fx2Transcript {
        uint8_t bytes[WIRE_PACKET_SIZE + 2 * WIRE_CHALLENGE_SIZE];
} Fx2Transcript;

void fx2_transcript(const uint8_t packet[static WIRE_PACKET_SIZE],
        const uint8_t guest_challenge[static WIRE_CHALLENGE_SIZE],
        const uint8_t host_challenge[static WIRE_CHALLENGE_SIZE], Fx2Transcript *ret);

/* Rh: the host's proof. */
void fx2_host_proof(const AuthKey *k, const Fx2Transcript *t, uint8_t ret[static WIRE_MAC_SIZE]);
[[nodiscard]] bool fx2_verify_host_proof(
        const AuthKey *k, const Fx2Transcript *t, const uint8_t proof[static WIRE_MAC_SIZE]);

/* Rg: the guest's proof. */
void fx2_guest_proof(const AuthKey *k, const Fx2Transcript *t, uint8_t ret[static WIRE_MAC_SIZE]);
[[nodiscard]] bool fx2_verify_guest_proof(
        const AuthKey *k, const Fx2Transcript *t, const uint8_t proof[static WIRE_MAC_SIZE]);

/* T: the MAC of the host's reply, computed incrementally. fx2_tag_begin() allocates, so do not copy an Fx2Tag.
 * fx2_tag_end() and fx2_tag_verify() wipe and free it. After that, adding bytes aborts and verifying fails. */
typedef struct Fx2Tag {
        EVP_MAC_CTX *hmac;
} Fx2Tag;

void fx2_tag_begin(const AuthKey *k, const Fx2Transcript *t, Fx2Tag *ret);
void fx2_tag_add(Fx2Tag *g, const void *bytes, size_t size);
void fx2_tag_end(Fx2Tag *g, uint8_t ret[static WIRE_MAC_SIZE]);
[[nodiscard]] bool fx2_tag_verify(Fx2Tag *g, const uint8_t tag[static WIRE_MAC_SIZE]);
/* Frees an abandoned tag. Does nothing for one that is zeroed or already freed. */
void fx2_tag_done(Fx2Tag *g);
