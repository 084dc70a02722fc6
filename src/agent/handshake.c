/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "handshake.h"

void sent_add(SentPackets *s, const uint8_t packet[static WIRE_PACKET_SIZE]) {
        memcpy(s->packets[s->next], packet, WIRE_PACKET_SIZE);
        s->next = (s->next + 1) % SENT_MAX;
        if (s->n < SENT_MAX)
                s->n++;
}

void handshake_start(GuestHandshake *handshake, const AuthKey *key, HashType hash,
        const uint8_t random[static WIRE_FX2_RANDOM_SIZE]) {
        *handshake = (GuestHandshake){ .state = HANDSHAKE_PROOF, .key = key, .hash = hash };
        wire_fx2_challenge(random, handshake->challenge);
}

static bool handshake_refuse(GuestHandshake *handshake, const char *reason) {
        handshake->state = HANDSHAKE_REFUSED;
        handshake->reason = reason;
        return false;
}

static bool prove_fx2(GuestHandshake *handshake, const SentPackets *sent,
        const uint8_t proof[static HANDSHAKE_PROOF_SIZE]) {
        for (size_t i = 0; i < sent->n; i++) {
                fx2_transcript(sent->packets[i], handshake->challenge, proof + WIRE_MAC_SIZE,
                        &handshake->transcript);
                if (fx2_verify_host_proof(handshake->key, &handshake->transcript, proof)) {
                        fx2_guest_proof(handshake->key, &handshake->transcript, handshake->response);
                        handshake->fx2 = true;
                        handshake->state = HANDSHAKE_PROVED;
                        return true;
                }
        }
        return false;
}

static bool prove_v1(GuestHandshake *handshake, const uint8_t proof[static HANDSHAKE_PROOF_SIZE]) {
        const uint8_t *challenge = proof + WIRE_MAC_SIZE;

        if (auth_verify_response(handshake->key, handshake->hash, handshake->challenge, proof) < 0)
                return handshake_refuse(handshake, "the host uses a different key or challenge hash (auth)");
        if (auth_is_host_challenge(handshake->key, challenge))
                return handshake_refuse(
                        handshake, "v1 response from an FX2 host: possible downgrade attack");
        /* An attacker who relays a host's proof could make us sign a packet as the challenge. */
        if (wire_looks_like_packet(challenge))
                return handshake_refuse(handshake, "the host's challenge looks like a request");
        if (auth_respond(handshake->key, handshake->hash, challenge, handshake->response) < 0)
                return handshake_refuse(handshake, "the host's challenge cannot be answered");
        handshake->state = HANDSHAKE_PROVED;
        return true;
}

bool handshake_prove(GuestHandshake *handshake, const SentPackets *sent,
        const uint8_t proof[static HANDSHAKE_PROOF_SIZE]) {
        if (handshake->state != HANDSHAKE_PROOF)
                return handshake_refuse(handshake, "the handshake is already finished");
        if (auth_equal(proof + WIRE_MAC_SIZE, handshake->challenge, sizeof(handshake->challenge)))
                return handshake_refuse(handshake, "the host reflected our own challenge");
        if (prove_fx2(handshake, sent, proof))
                return true;
        if (auth_key_is_fx2_only(handshake->key))
                return handshake_refuse(handshake,
                        "the key is FX2-only; the host has a different key or does not support FX2");
        return prove_v1(handshake, proof);
}
