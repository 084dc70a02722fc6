/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Keys and MACs. The MAC of protocol v1 is H(key || message), which is weak, but compatible. Strict
 * packets and recognisable challenges make up for that. Comparisons take constant time. */

#include "base.h"
#include "wire.h"

#include <sys/types.h>

enum {
        AUTH_KEY_MIN = 16,
        AUTH_KEY_RECOMMENDED = 32,
        AUTH_KEY_MAX = 4096,
};

/* The first line of a key file that is for FX2 only. Such a key never makes a v1 MAC. */
#define AUTH_KEY_FX2 "FENCE-FX2-KEY"

typedef struct AuthKey AuthKey;

/* Weaknesses of a key that is accepted nevertheless. */
typedef enum AuthKeyWarning {
        AUTH_KEY_SHORT = 1 << 0, /* fewer than 32 bytes */
        AUTH_KEY_LENGTH_EXTENSION = 1 << 1, /* strangers can fool old hosts that have this key */
} AuthKeyWarning;

/* Makes a key of what a key file contains. That is either the key itself, 16 to 4096 bytes with
 * every line end (else -EINVAL); or the line AUTH_KEY_FX2 and at least 32 bytes in base64 (else
 * -EBADMSG). auth_key_free() cleanses the key. */
int auth_key_new(const void *bytes, size_t size, AuthKey **ret, unsigned *ret_warnings);
AuthKey *auth_key_free(AuthKey *k);
DEFINE_CLEANUP(AuthKey *, auth_key_free)

/* Loads a key file. forbidden: mode bits that the file must not have, else -EPERM. -EISDIR,
 * -EINVAL: no regular file. -EMSGSIZE: not 16 to 4096 bytes. -EBADMSG: see auth_key_new(). */
int auth_key_load_fd(int fd, mode_t forbidden, AuthKey **ret, unsigned *ret_warnings);

bool auth_key_is_fx2_only(const AuthKey *k);

/* True if both have the same bytes, and both or neither are for FX2 only. */
bool auth_key_equal(const AuthKey *a, const AuthKey *b);

/* Compares the bytes alone. A key that is for FX2 only must not have the bytes of a v1 key. */
bool auth_key_same_bytes(const AuthKey *a, const AuthKey *b);

/* Says what to do about an error of auth_key_load_fd(), or of opening the file. Static storage. */
const char *auth_key_error_hint(int error);

/* Writes the MAC of a packet that has its hash type already. -EINVAL if this key makes no such MAC:
 * keys for FX2 only make HASH_FX2, the others SHA-1, SHA-256 and SHA-512. */
int auth_sign_packet(const AuthKey *k, uint8_t packet[static WIRE_PACKET_SIZE]);

/* 0 if the packet's MAC is right, else -EBADMSG. */
int auth_verify_packet(const AuthKey *k, const uint8_t packet[static WIRE_PACKET_SIZE]);

/* The v1 response to a challenge. -EINVAL if the key is for FX2 only, if the hash type is no SHA,
 * and if the challenge is a guest's in FX2. */
int auth_respond(const AuthKey *k, HashType h, const uint8_t challenge[static WIRE_CHALLENGE_SIZE],
        uint8_t ret[static WIRE_MAC_SIZE]);

/* 0 if this is the right response to the challenge, else -EBADMSG. */
int auth_verify_response(const AuthKey *k, HashType h, const uint8_t challenge[static WIRE_CHALLENGE_SIZE],
        const uint8_t response[static WIRE_MAC_SIZE]);

/* A host's challenge: 32 random bytes from the caller, and a tag that only this key makes. Guests
 * cannot tell it from random bytes. */
void auth_host_challenge(
        const AuthKey *k, const uint8_t random[static 32], uint8_t ret[static WIRE_CHALLENGE_SIZE]);

/* True if a host with this key made the challenge. A host must not respond to such a challenge. */
bool auth_is_host_challenge(const AuthKey *k, const uint8_t challenge[static WIRE_CHALLENGE_SIZE]);

/* The MAC of a letter between hosts. */
void auth_peer_mac(const AuthKey *k, const void *data, size_t size, uint8_t ret[static 64]);

void auth_sha256(const void *data, size_t size, uint8_t ret[static 32]);

/* Takes the same time whatever the bytes are. */
bool auth_equal(const void *a, const void *b, size_t size);

/* Fills the whole buffer from getrandom(2). 0 or negative errno. */
int random_bytes(void *buffer, size_t size);
