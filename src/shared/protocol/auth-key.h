/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What a key consists of. Only for auth*.c and their tests. */

#include "auth.h"

#include <openssl/sha.h>

struct AuthKey {
        bool fx2_only;
        size_t size;
        /* derived from the bytes */
        uint8_t tag_key[64], host_key[64], guest_key[64], result_key[64], packet_key[64], message_key[64];
        uint8_t bytes[AUTH_KEY_MAX];
};

/* HMAC-SHA-512 (RFC 2104). */
void auth_hmac_sha512(
        const void *key, size_t n_key, const void *data, size_t n_data, uint8_t ret[static 64]);

/* The same in pieces: begin, call SHA512_Update() with *ret_inner, end. The end cleanses both. */
void auth_hmac_begin(
        const void *key, size_t n_key, SHA512_CTX *ret_inner, uint8_t ret_block[static SHA512_CBLOCK]);
void auth_hmac_end(SHA512_CTX *inner, uint8_t block[static SHA512_CBLOCK], uint8_t ret[static 64]);

/* True when the MACs are equal. Cleanses the expected one: it would make a forged message valid. */
bool auth_matches(uint8_t expected[static WIRE_MAC_SIZE], const uint8_t given[static WIRE_MAC_SIZE]);
