/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "identity/handshake.h"
#include "protocol/auth-fx2.h"

/* Keeps the other fields for the audit record. */
static bool close_with_reason(
        Handshake *handshake, const char **ret_reason, FenceCause cause, const char *reason) {
        handshake->state = HANDSHAKE_CLOSED;
        handshake->cause = cause;
        *ret_reason = reason;
        return false;
}

static const char *too_weak(const Request *request, bool fx2, HashType minimum) {
        if (minimum == HASH_FX2 && !fx2)
                return "the guest does not use FX2, which MinimumHash= requires";
        if (request->hash < (minimum == HASH_FX2 ? HASH_SHA256 : minimum))
                return "the hash of the packet is weaker than MinimumHash= allows";
        return NULL;
}

bool handshake_open(Handshake *handshake, WireKind kind, const uint8_t packet[static WIRE_PACKET_SIZE],
        const Keyring *keys, HashType minimum, HashType challenge_hash, const char **ret_reason) {
        *handshake = (Handshake){ .challenge_hash = challenge_hash };
        if (wire_decode_packet(packet, kind, &handshake->request) < 0)
                return close_with_reason(handshake, ret_reason, FENCE_CAUSE_NONE, "malformed packet");
        handshake->fx2 = handshake->request.flags & WIRE_FLAG_FX2;
        const char *reason = too_weak(&handshake->request, handshake->fx2, minimum);
        if (reason)
                return close_with_reason(handshake, ret_reason, FENCE_CAUSE_WEAK_HASH, reason);
        handshake->key = keyring_find(keys, packet);
        if (!handshake->key)
                return close_with_reason(
                        handshake, ret_reason, FENCE_CAUSE_UNKNOWN_KEY, "no key verifies the packet");
        memcpy(handshake->packet, packet, sizeof(handshake->packet));
        handshake->state = HANDSHAKE_OPENED;
        return true;
}

/* The reason to refuse a guest's challenge, or NULL. Implements negotiation rules 1 to 3 and 6 of docs/internals/fx2.md. */
static const char *bad_challenge(const Handshake *handshake, const Keyring *keys,
        const uint8_t guest_challenge[static WIRE_CHALLENGE_SIZE]) {
        if (keyring_is_host_challenge(keys, guest_challenge))
                return "reflection: the challenge came from a host with the same key";
        if (handshake->fx2)
                return wire_is_fx2_challenge(guest_challenge)
                               ? NULL
                               : "the packet says FX2 but the challenge does not: one of them was replaced in transit";
        if (wire_is_fx2_challenge(guest_challenge))
                return "the challenge says FX2 but the packet does not: one of them was replaced in transit";
        if (wire_looks_like_packet(guest_challenge))
                return "the challenge could be the beginning of a packet";
        return NULL;
}

bool handshake_prove(Handshake *handshake, const Keyring *keys,
        const uint8_t guest_challenge[static WIRE_CHALLENGE_SIZE], const uint8_t random[static 32],
        uint8_t ret_response[static WIRE_MAC_SIZE], uint8_t ret_challenge[static WIRE_CHALLENGE_SIZE],
        const char **ret_reason) {
        uint8_t response[WIRE_MAC_SIZE];
        Fx2Transcript t;

        if (handshake->state != HANDSHAKE_OPENED)
                return close_with_reason(
                        handshake, ret_reason, FENCE_CAUSE_NONE, "the challenge is out of sequence");
        const char *reason = bad_challenge(handshake, keys, guest_challenge);
        if (reason)
                return close_with_reason(handshake, ret_reason, FENCE_CAUSE_NONE, reason);
        memcpy(handshake->guest_challenge, guest_challenge, sizeof(handshake->guest_challenge));
        auth_host_challenge(handshake->key->auth, random, handshake->challenge);
        if (handshake->fx2) {
                fx2_transcript(handshake->packet, handshake->guest_challenge, handshake->challenge, &t);
                fx2_host_proof(handshake->key->auth, &t, response);
        } else if (auth_respond(handshake->key->auth, handshake->challenge_hash, guest_challenge, response) <
                   0)
                return close_with_reason(handshake, ret_reason, FENCE_CAUSE_NONE,
                        "the challenge cannot be answered without a hash");
        memcpy(ret_response, response, sizeof(response));
        memcpy(ret_challenge, handshake->challenge, sizeof(handshake->challenge));
        handshake->state = HANDSHAKE_PROVED;
        return true;
}

static bool answers_challenge(
        const Handshake *handshake, const uint8_t guest_response[static WIRE_MAC_SIZE]) {
        const AuthKey *key = handshake->key->auth;
        Fx2Transcript t;

        if (!handshake->fx2)
                return auth_verify_response(
                               key, handshake->challenge_hash, handshake->challenge, guest_response) == 0;
        fx2_transcript(handshake->packet, handshake->guest_challenge, handshake->challenge, &t);
        return fx2_verify_guest_proof(key, &t, guest_response);
}

bool handshake_commit(
        Handshake *handshake, const uint8_t guest_response[static WIRE_MAC_SIZE], const char **ret_reason) {
        if (handshake->state != HANDSHAKE_PROVED)
                return close_with_reason(
                        handshake, ret_reason, FENCE_CAUSE_NONE, "the response is out of sequence");
        if (!answers_challenge(handshake, guest_response))
                return close_with_reason(handshake, ret_reason, FENCE_CAUSE_DIFFERENT_KEY,
                        "wrong response to the challenge: the guest uses a different key or hash");
        handshake->state = HANDSHAKE_COMMITTED;
        return true;
}

bool handshake_sign_reply(
        Handshake *handshake, const void *body, size_t size, uint8_t ret_tag[static WIRE_MAC_SIZE]) {
        Fx2Transcript t;
        Fx2Tag tag;

        if (handshake->state != HANDSHAKE_COMMITTED || !handshake->fx2)
                return false;
        handshake->state = HANDSHAKE_CLOSED;
        fx2_transcript(handshake->packet, handshake->guest_challenge, handshake->challenge, &t);
        fx2_tag_begin(handshake->key->auth, &t, &tag);
        fx2_tag_add(&tag, body, size);
        fx2_tag_end(&tag, ret_tag);
        return true;
}
