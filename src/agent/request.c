/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request.h"

#include <string.h>

int request_build(const RequestSpec *spec, Request *ret) {
        const Options *o = spec->options;
        Request r = { .action = spec->action, .hash = o->hash, .flags = o->use_uuid ? WIRE_FLAG_UUID : 0 };
        int k = 0;

        if (spec->key)
                r.flags |= WIRE_FLAG_FX2;
        if (spec->key && auth_key_is_fx2_only(spec->key))
                r.hash = HASH_FX2;
        if (o->target && spec->action != ACTION_LIST) /* a list has no target, also in the journal */
                memcpy(r.target, o->target, strnlen(o->target, WIRE_TARGET_MAX));
        if (spec->seqno)
                memcpy(r.seqno, spec->seqno, sizeof(r.seqno));
        else
                k = random_bytes(r.seqno, sizeof(r.seqno));
        if (k >= 0)
                *ret = r;
        return k;
}

int request_build_packet(
        const RequestSpec *spec, const Request *r, WireKind kind, uint8_t ret[static WIRE_PACKET_SIZE]) {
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
                k = auth_sign_packet(spec->key, packet);
        if (k >= 0)
                memcpy(ret, packet, sizeof(packet));
        return k;
}
