/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The layout of AuthKey and the HMAC primitives. Only for auth.c and tests. */

#include "protocol/auth.h"

#include <openssl/evp.h>

struct AuthKey {
        bool fx2_only;
        size_t size;
        /* derived from the bytes; access them through auth_key_derived() */
        bool derived;
        uint8_t tag_key[64], host_key[64], guest_key[64], result_key[64], packet_key[64], message_key[64];
        uint8_t bytes[AUTH_KEY_MAX];
};

/* HMAC-SHA-512 (RFC 2104). Aborts on failure. */
void auth_hmac_sha512(
        const void *key, size_t n_key, const void *data, size_t n_data, uint8_t ret[static 64]);
