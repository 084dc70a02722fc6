/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Keys and MACs. Protocol v1 uses H(key || message), which is weak but needed for compatibility; strict packet parsing
 * and recognisable host challenges compensate. Comparisons take constant time. If OpenSSL fails, functions that return
 * int fail (-EOPNOTSUPP, or -EBADMSG when verifying) and the others abort. */

#include "basic/base.h"
#include "protocol/wire.h"

#include <sys/types.h>

enum {
        AUTH_KEY_MIN = 16, /* for the key that hosts share. Guests may have any key that fence_virtd takes */
        AUTH_KEY_RECOMMENDED = 32,
        AUTH_KEY_MAX = 4096,
        AUTH_FINGERPRINT_SIZE = 8,
};

/* The first line of an FX2-only key file. Such a key is never used for a v1 MAC. */
#define AUTH_KEY_FX2 "FENCE-FX2-KEY"

typedef struct AuthKey AuthKey;

/* Weaknesses of a key that is accepted nevertheless. */
typedef enum AuthKeyWarning {
        AUTH_KEY_SHORT = 1 << 0, /* fewer than 32 bytes */
        AUTH_KEY_LENGTH_EXTENSION = 1 << 1, /* allows length extension attacks on fence_virtd */
} AuthKeyWarning;

/* Optional, before any other use of OpenSSL. Skips its legacy algorithm names and error strings, which take most of its start-up time
 * and heap. Not for programs that use TLS. */
void auth_init(bool load_configuration);

/* Creates a key from the contents of a key file: either 1 to 4096 raw bytes, including any newline (else -EINVAL), or
 * the line AUTH_KEY_FX2 and at least 32 bytes in base64 (else -EBADMSG). -EOPNOTSUPP if OpenSSL lacks an algorithm.
 * auth_key_free() wipes the key. */
int auth_key_new(const void *bytes, size_t size, AuthKey **ret, unsigned *ret_warnings);
AuthKey *auth_key_free(AuthKey *k);
DEFINE_CLEANUP(AuthKey *, auth_key_free)

/* Loads a key file. -EPERM if it has any of the `forbidden` mode bits. -EISDIR, -EINVAL: not a regular file. -EMSGSIZE:
 * empty. Like fence_virtd and its agents, uses the first 4096 bytes of a longer raw key. Other errors are those of auth_key_new(). */
int auth_key_load_fd(int fd, mode_t forbidden, AuthKey **ret, unsigned *ret_warnings);

/* The same, but leaves the FX2 keys to auth_key_derive() unless the first packet needs them. The agent can then set up HMAC
 * and HKDF while it waits for the host. */
int auth_key_load_fd_lazy(int fd, AuthKey **ret);

/* Derives and caches the FX2 keys, once. -EOPNOTSUPP if OpenSSL lacks an algorithm. Functions that need these keys call it
 * too, but abort on failure. */
int auth_key_derive(const AuthKey *k);

size_t auth_key_size(const AuthKey *k);
[[nodiscard]] bool auth_key_is_fx2_only(const AuthKey *k);

/* True if both have the same bytes, and both or neither are for FX2 only. */
bool auth_key_equal(const AuthKey *a, const AuthKey *b);

/* Compares the bytes alone. A key that is for FX2 only must not have the bytes of a v1 key. */
[[nodiscard]] bool auth_key_same_bytes(const AuthKey *a, const AuthKey *b);

/* Fingerprints are the same for keys that are auth_key_equal(). Any function of a key alone lets its reader test guesses, so
 * this one is only for keys that look random: at least 32 varied bytes that are not text. False for all others. */
[[nodiscard]] bool auth_key_fingerprint(const AuthKey *k, uint8_t ret[static AUTH_FINGERPRINT_SIZE]);

/* A fingerprint of any key, for comparing it with a peer's. It is useless without the key that the hosts share. */
void auth_key_peer_fingerprint(
        const AuthKey *k, const AuthKey *hosts_key, uint8_t ret[static AUTH_FINGERPRINT_SIZE]);

/* Returns a static string with the remedy for an error of auth_key_load_fd(), or of opening the file. */
const char *auth_key_error_hint(int error);

/* Writes the MAC of a packet whose hash type is set. -EINVAL if the type does not suit the key: FX2-only keys need
 * HASH_FX2, the others SHA-1, SHA-256 or SHA-512. */
int auth_sign_packet(const AuthKey *k, uint8_t packet[static WIRE_PACKET_SIZE]);

/* 0 if the packet's MAC is valid, else -EBADMSG. */
[[nodiscard]] int auth_verify_packet(const AuthKey *k, const uint8_t packet[static WIRE_PACKET_SIZE]);

/* Computes the v1 response to a challenge. -EINVAL for an FX2-only key, a hash type other than SHA, or an FX2 guest
 * challenge. */
int auth_respond(const AuthKey *k, HashType h, const uint8_t challenge[static WIRE_CHALLENGE_SIZE],
        uint8_t ret[static WIRE_MAC_SIZE]);

/* 0 if this is the right response to the challenge, else -EBADMSG. */
[[nodiscard]] int auth_verify_response(const AuthKey *k, HashType h,
        const uint8_t challenge[static WIRE_CHALLENGE_SIZE], const uint8_t response[static WIRE_MAC_SIZE]);

/* Builds a host challenge from 32 random bytes and their truncated MAC. To guests it looks random. */
void auth_host_challenge(
        const AuthKey *k, const uint8_t random[static 32], uint8_t ret[static WIRE_CHALLENGE_SIZE]);

/* True if a host with this key made the challenge. Responding to it would allow a reflection attack. */
[[nodiscard]] bool auth_is_host_challenge(
        const AuthKey *k, const uint8_t challenge[static WIRE_CHALLENGE_SIZE]);

/* Computes the MAC of a peer message. */
void auth_peer_mac(const AuthKey *k, const void *data, size_t size, uint8_t ret[static 64]);

void auth_sha256(const void *data, size_t size, uint8_t ret[static 32]);

/* Compares in constant time. */
bool auth_equal(const void *a, const void *b, size_t size);

/* Fills a buffer of at most 256 bytes. 0 or negative errno. */
int random_bytes(void *buffer, size_t size);
