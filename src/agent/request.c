/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request.h"

#include <string.h>

int question_request(const Question *q, Request *ret) {
        const Options *o = q->options;
        Request r = { .action = q->action, .hash = o->hash, .flags = o->use_uuid ? WIRE_FLAG_UUID : 0 };
        int k = 0;

        if (q->key)
                r.flags |= WIRE_FLAG_FX2;
        if (q->key && auth_key_is_fx2_only(q->key))
                r.hash = HASH_FX2;
        if (o->target && q->action != ACTION_LIST) /* a list is about no domain, nor is its record */
                memcpy(r.target, o->target, strnlen(o->target, WIRE_TARGET_MAX));
        if (q->seqno)
                memcpy(r.seqno, q->seqno, sizeof(r.seqno));
        else
                k = random_bytes(r.seqno, sizeof(r.seqno));
        if (k >= 0)
                *ret = r;
        return k;
}

int question_packet(
        const Question *q, const Request *r, WireKind kind, uint8_t ret[static WIRE_PACKET_SIZE]) {
        uint8_t packet[WIRE_PACKET_SIZE];
        Request fresh = *r;
        int k = 0;

        if (kind == WIRE_UNSIGNED)
                fresh.hash = HASH_NONE;
        else
                k = random_bytes(fresh.random, sizeof(fresh.random));
        if (k >= 0)
                k = wire_encode_packet(&fresh, kind, packet);
        if (k >= 0 && kind != WIRE_UNSIGNED)
                k = auth_sign_packet(q->key, packet);
        if (k >= 0)
                memcpy(ret, packet, sizeof(packet));
        return k;
}
