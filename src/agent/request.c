/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request.h"

int request_build(const RequestSpec *spec, Request *ret) {
        const Options *o = spec->options;
        Request request = {
                .action = spec->action, .hash = o->hash, .flags = o->use_uuid ? WIRE_FLAG_UUID : 0
        };
        int r = 0;

        if (spec->key)
                request.flags |= WIRE_FLAG_FX2;
        if (spec->key && auth_key_is_fx2_only(spec->key))
                request.hash = HASH_FX2;
        if (o->target && spec->action != ACTION_LIST) /* a list has no target, also in the journal */
                memcpy(request.target, o->target, strnlen(o->target, WIRE_TARGET_MAX));
        if (spec->seqno)
                memcpy(request.seqno, spec->seqno, sizeof(request.seqno));
        else
                r = random_bytes(request.seqno, sizeof(request.seqno));
        if (r < 0)
                return r;
        *ret = request;
        return 0;
}

int request_build_packet(const RequestSpec *spec, const Request *request, WireKind kind,
        uint8_t ret[static WIRE_PACKET_SIZE]) {
        Request fresh = *request;

        if (kind == WIRE_UNSIGNED) {
                fresh.hash = HASH_NONE;
                return wire_encode_packet(&fresh, kind, ret);
        }
        int r = random_bytes(fresh.random, sizeof(fresh.random));
        if (r < 0)
                return r;
        r = wire_encode_packet(&fresh, kind, ret);
        if (r < 0)
                return r;
        return auth_sign_packet(spec->key, ret);
}
