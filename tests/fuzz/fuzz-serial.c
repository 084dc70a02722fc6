/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the decoders of serial requests and replies. Whatever decodes must encode to the same bytes. */

#include <string.h>

#include "protocol/extension.h"

#define check(x) ((x) ? (void) 0 : __builtin_trap())

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_reply(const uint8_t bytes[static WIRE_SERIAL_REPLY_SIZE]) {
        uint8_t code, back[WIRE_SERIAL_REPLY_SIZE];

        if (wire_decode_serial_reply(bytes, &code) < 0)
                return;
        wire_encode_serial_reply((Reply) code, back);
        check(memcmp(bytes, back, sizeof(back)) == 0);
}

static void fuzz_poll_reply(const uint8_t bytes[static EXTENSION_POLL_REPLY_SIZE]) {
        const uint8_t *seqno = bytes + WIRE_SERIAL_REPLY_SIZE;
        uint8_t code, reply, back[EXTENSION_POLL_REPLY_SIZE];

        if (!extension_decode_poll_reply(bytes, seqno, &code))
                return;
        extension_encode_poll_reply(seqno, code, back);
        check(memcmp(bytes, back, sizeof(back)) == 0);
        check(!extension_decode_node_reply(code, &reply) || extension_node_reply((Reply) reply) == code);
}

static void fuzz_extension(const Request *r) {
        const Extension e = extension_decode(r->action, r->target);
        char back[WIRE_TARGET_MAX + 1];

        if (e.kind == EXTENSION_NONE)
                return;
        check((e.kind == EXTENSION_NODE) == (r->action != ACTION_NULL));
        check(extension_encode(&e, r->action, back) == 0 && strcmp(back, r->target) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        uint8_t back[WIRE_SERIAL_SIZE];
        Request r;

        if (size == WIRE_SERIAL_REPLY_SIZE)
                fuzz_reply(data);
        if (size == EXTENSION_POLL_REPLY_SIZE)
                fuzz_poll_reply(data);
        if (size != WIRE_SERIAL_SIZE || wire_decode_serial(data, &r) < 0)
                return 0;
        check((unsigned) r.action < _ACTION_MAX && r.hash == HASH_NONE && r.port == 0);
        check(wire_target_is_valid(r.target) || (!r.target[0] && !action_has_target(r.action)));
        check(wire_encode_serial(&r, back) == 0);
        check(memcmp(data, back, sizeof(back)) == 0);
        fuzz_extension(&r);
        return 0;
}
