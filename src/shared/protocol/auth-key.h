/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The layout of AuthKey and the HMAC primitives. Only for auth*.c and tests. */

#include "auth.h"

#include <openssl/evp.h>

struct AuthKey {
        bool fx2_only;
        size_t size;
        /* derived from the bytes; access them through auth_key_derived() */
        bool derived;
        uint8_t tag_key[64], host_key[64], guest_key[64], result_key[64], packet_key[64], message_key[64];
        uint8_t bytes[AUTH_KEY_MAX];
};

/* Returns k after auth_key_derive(). Aborts on failure. */
const AuthKey *auth_key_derived(const AuthKey *k);

/* True if OpenSSL provides SHA-256, without which auth_sha256() aborts. */
bool auth_has_sha256(void);

/* HMAC-SHA-512 (RFC 2104). Aborts on failure. */
void auth_hmac_sha512(
        const void *key, size_t n_key, const void *data, size_t n_data, uint8_t ret[static 64]);

/* The same in steps, with EVP_MAC_update() in between. NULL or false on failure. The caller frees the context. */
EVP_MAC_CTX *auth_hmac_new(const void *key, size_t n_key);
bool auth_hmac_final(EVP_MAC_CTX *c, uint8_t ret[static 64]);

/* Compares two MACs, then wipes the expected one, which would validate a forged message. */
bool auth_matches(uint8_t expected[static WIRE_MAC_SIZE], const uint8_t given[static WIRE_MAC_SIZE]);
