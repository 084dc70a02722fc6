/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* FX2: mutual authentication, after which nobody can forge the answer (docs/fx2.md). Pure. Every
 * proof is an HMAC-SHA-512 over the transcript, with a key for that purpose alone. */

#include "auth.h"

#include <openssl/sha.h>

/* What both sides have seen: the packet, the guest's challenge, the host's challenge. */
typedef struct Fx2Transcript {
        uint8_t bytes[WIRE_PACKET_SIZE + 2 * WIRE_CHALLENGE_SIZE];
} Fx2Transcript;

void fx2_transcript(const uint8_t packet[static WIRE_PACKET_SIZE],
        const uint8_t guest_challenge[static WIRE_CHALLENGE_SIZE],
        const uint8_t host_challenge[static WIRE_CHALLENGE_SIZE], Fx2Transcript *ret);

/* Rh: the host's proof. */
void fx2_host_proof(const AuthKey *k, const Fx2Transcript *t, uint8_t ret[static WIRE_MAC_SIZE]);
bool fx2_verify_host_proof(
        const AuthKey *k, const Fx2Transcript *t, const uint8_t proof[static WIRE_MAC_SIZE]);

/* Rg: the guest's proof. */
void fx2_guest_proof(const AuthKey *k, const Fx2Transcript *t, uint8_t ret[static WIRE_MAC_SIZE]);
bool fx2_verify_guest_proof(
        const AuthKey *k, const Fx2Transcript *t, const uint8_t proof[static WIRE_MAC_SIZE]);

/* T: the tag of the host's answer, whose bytes may come in pieces. Begin, add each piece, and end
 * once, either by making the tag or by verifying one. The end cleanses the Fx2Tag. */
typedef struct Fx2Tag {
        SHA512_CTX inner;
        uint8_t block[SHA512_CBLOCK]; /* key ^ opad */
} Fx2Tag;

void fx2_tag_begin(const AuthKey *k, const Fx2Transcript *t, Fx2Tag *ret);
void fx2_tag_add(Fx2Tag *g, const void *bytes, size_t size);
void fx2_tag_end(Fx2Tag *g, uint8_t ret[static WIRE_MAC_SIZE]);
bool fx2_tag_verify(Fx2Tag *g, const uint8_t tag[static WIRE_MAC_SIZE]);
