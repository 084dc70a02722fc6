/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The agent without FX2, the baseline against which tools/bench measures FX2. Replaces three functions with ld
 * --wrap. */

#include "handshake.h"
#include "transport.h"

int __real_request_build(const RequestSpec *spec, Request *ret);
int __wrap_request_build(const RequestSpec *spec, Request *ret);
void __real_handshake_start(GuestHandshake *c, const AuthKey *key, HashType hash,
        const uint8_t random[static WIRE_FX2_RANDOM_SIZE]);
void __wrap_handshake_start(GuestHandshake *c, const AuthKey *key, HashType hash,
        const uint8_t random[static WIRE_FX2_RANDOM_SIZE]);
bool __wrap_auth_is_host_challenge(const AuthKey *k, const uint8_t challenge[static WIRE_CHALLENGE_SIZE]);

int __wrap_request_build(const RequestSpec *spec, Request *ret) {
        int r = __real_request_build(spec, ret);

        if (r >= 0)
                ret->flags &= (uint8_t) ~WIRE_FLAG_FX2;
        return r;
}

void __wrap_handshake_start(GuestHandshake *c, const AuthKey *key, HashType hash,
        const uint8_t random[static WIRE_FX2_RANDOM_SIZE]) {
        __real_handshake_start(c, key, hash, random);
        c->challenge[0] ^= 0xff; /* neither the FX2 sentinel nor the start of a packet */
}

/* A v1 agent cannot detect the FX2 mark. */
bool __wrap_auth_is_host_challenge(const AuthKey *k, const uint8_t challenge[static WIRE_CHALLENGE_SIZE]) {
        return false;
}
