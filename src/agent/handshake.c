/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "handshake.h"

#include <string.h>

void sent_add(Sent *s, const uint8_t packet[static WIRE_PACKET_SIZE]) {
        memcpy(s->packets[s->next], packet, WIRE_PACKET_SIZE);
        s->next = (s->next + 1) % SENT_MAX;
        if (s->n < SENT_MAX)
                s->n++;
}

void handshake_start(
        Handshake *c, const AuthKey *key, HashType hash, const uint8_t random[static WIRE_FX2_RANDOM_SIZE]) {
        *c = (Handshake){ .state = HANDSHAKE_PROOF, .key = key, .hash = hash };
        wire_fx2_challenge(random, c->challenge);
}

static bool refuse(Handshake *c, const char *reason) {
        c->state = HANDSHAKE_REFUSED;
        c->reason = reason;
        return false;
}

static bool prove_fx2(Handshake *c, const Sent *sent, const uint8_t proof[static HANDSHAKE_PROOF_SIZE]) {
        for (size_t i = 0; i < sent->n; i++) {
                fx2_transcript(sent->packets[i], c->challenge, proof + WIRE_MAC_SIZE, &c->transcript);
                if (fx2_verify_host_proof(c->key, &c->transcript, proof)) {
                        fx2_guest_proof(c->key, &c->transcript, c->response);
                        c->fx2 = true;
                        c->state = HANDSHAKE_PROVED;
                        return true;
                }
        }
        return false;
}

static bool prove_v1(Handshake *c, const uint8_t proof[static HANDSHAKE_PROOF_SIZE]) {
        const uint8_t *challenge = proof + WIRE_MAC_SIZE;

        if (auth_verify_response(c->key, c->hash, c->challenge, proof) < 0)
                return refuse(c, "the host uses a different key or challenge hash (auth)");
        if (auth_is_host_challenge(c->key, challenge))
                return refuse(c, "v1 response from an FX2 host: possible downgrade attack");
        /* An attacker who relays a host's proof could make us sign a packet as the challenge. */
        if (wire_looks_like_packet(challenge))
                return refuse(c, "the host's challenge looks like a request");
        if (auth_respond(c->key, c->hash, challenge, c->response) < 0)
                return refuse(c, "the host's challenge cannot be answered");
        c->state = HANDSHAKE_PROVED;
        return true;
}

bool handshake_prove(Handshake *c, const Sent *sent, const uint8_t proof[static HANDSHAKE_PROOF_SIZE]) {
        if (c->state != HANDSHAKE_PROOF)
                return refuse(c, "the handshake is already finished");
        if (auth_equal(proof + WIRE_MAC_SIZE, c->challenge, sizeof(c->challenge)))
                return refuse(c, "the host reflected our own challenge");
        if (prove_fx2(c, sent, proof))
                return true;
        if (auth_key_is_fx2_only(c->key))
                return refuse(
                        c, "the key is FX2-only; the host has a different key or does not support FX2");
        return prove_v1(c, proof);
}
