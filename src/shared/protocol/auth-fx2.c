/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "auth-fx2.h"
#include "auth-key.h"

#include <string.h>

void fx2_transcript(const uint8_t packet[static WIRE_PACKET_SIZE],
        const uint8_t guest_challenge[static WIRE_CHALLENGE_SIZE],
        const uint8_t host_challenge[static WIRE_CHALLENGE_SIZE], Fx2Transcript *ret) {
        memcpy(ret->bytes, packet, WIRE_PACKET_SIZE);
        memcpy(ret->bytes + WIRE_PACKET_SIZE, guest_challenge, WIRE_CHALLENGE_SIZE);
        memcpy(ret->bytes + WIRE_PACKET_SIZE + WIRE_CHALLENGE_SIZE, host_challenge, WIRE_CHALLENGE_SIZE);
}

static bool verify(
        const uint8_t key[static 64], const Fx2Transcript *t, const uint8_t proof[static WIRE_MAC_SIZE]) {
        uint8_t mac[WIRE_MAC_SIZE];

        auth_hmac_sha512(key, 64, t->bytes, sizeof(t->bytes), mac);
        return auth_matches(mac, proof);
}

void fx2_host_proof(const AuthKey *k, const Fx2Transcript *t, uint8_t ret[static WIRE_MAC_SIZE]) {
        auth_hmac_sha512(
                auth_key_derived(k)->host_key, sizeof(k->host_key), t->bytes, sizeof(t->bytes), ret);
}

bool fx2_verify_host_proof(
        const AuthKey *k, const Fx2Transcript *t, const uint8_t proof[static WIRE_MAC_SIZE]) {
        return verify(auth_key_derived(k)->host_key, t, proof);
}

void fx2_guest_proof(const AuthKey *k, const Fx2Transcript *t, uint8_t ret[static WIRE_MAC_SIZE]) {
        auth_hmac_sha512(
                auth_key_derived(k)->guest_key, sizeof(k->guest_key), t->bytes, sizeof(t->bytes), ret);
}

bool fx2_verify_guest_proof(
        const AuthKey *k, const Fx2Transcript *t, const uint8_t proof[static WIRE_MAC_SIZE]) {
        return verify(auth_key_derived(k)->guest_key, t, proof);
}

void fx2_tag_begin(const AuthKey *k, const Fx2Transcript *t, Fx2Tag *ret) {
        ret->hmac = auth_hmac_new(auth_key_derived(k)->result_key, sizeof(k->result_key));
        fx2_tag_add(ret, t->bytes, sizeof(t->bytes));
}

void fx2_tag_add(Fx2Tag *g, const void *bytes, size_t size) {
        if (size > 0 && (!g->hmac || EVP_MAC_update(g->hmac, bytes, size) != 1))
                abort();
}

void fx2_tag_done(Fx2Tag *g) {
        EVP_MAC_CTX_free(TAKE(g->hmac, NULL));
}

void fx2_tag_end(Fx2Tag *g, uint8_t ret[static WIRE_MAC_SIZE]) {
        if (!auth_hmac_final(g->hmac, ret))
                abort();
        fx2_tag_done(g);
}

bool fx2_tag_verify(Fx2Tag *g, const uint8_t tag[static WIRE_MAC_SIZE]) {
        uint8_t mac[WIRE_MAC_SIZE];
        bool valid = auth_hmac_final(g->hmac, mac) && auth_matches(mac, tag);

        fx2_tag_done(g);
        return valid;
}
