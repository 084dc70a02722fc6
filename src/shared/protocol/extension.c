/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "protocol/extension.h"

#include <stdio.h>

#define PREFIX "//"

enum { SEQNO_DIGITS = 8, PART_DIGITS = 2, NODE_REPLY_BIT = 0x10 };

bool extension_decode_hex(const char *text, uint8_t *ret, size_t size) {
        static const char digits[] = "0123456789abcdef";

        if (strspn(text, digits) < 2 * size)
                return false;
        for (size_t i = 0; i < 2 * size; i++)
                ret[i / 2] = (uint8_t) (ret[i / 2] << 4 | (strchr(digits, text[i]) - digits));
        return true;
}

Extension extension_decode(Action action, const char *target) {
        Extension e = {};
        bool is_valid = false;

        if (!starts_with(target, PREFIX) || !target[strlen(PREFIX)] || !wire_target_is_valid(target))
                return e;
        const char letter = target[strlen(PREFIX)], *rest = target + strlen(PREFIX) + 1;
        if (action != ACTION_NULL)
                is_valid = letter == EXTENSION_NODE && (*rest || !action_has_target(action));
        else if (extension_decode_hex(rest, e.seqno, sizeof(e.seqno))) {
                rest += SEQNO_DIGITS;
                is_valid = letter == EXTENSION_ANNOUNCE || letter == EXTENSION_ANNOUNCE_POLLS ||
                           ((letter == EXTENSION_POLL || letter == EXTENSION_CANCEL) && !*rest);
                if (letter == EXTENSION_REPORT && extension_decode_hex(rest, &e.part, 1)) {
                        rest += PART_DIGITS;
                        is_valid = (e.part == 0) == !*rest;
                }
        }
        if (!is_valid)
                return (Extension){};
        e.kind = (ExtensionKind) letter;
        COPY_STRING(e.node, rest);
        return e;
}

int extension_encode(const Extension *e, Action action, char ret[static WIRE_TARGET_MAX + 1]) {
        char seqno[SEQNO_DIGITS + 1] = "", part[PART_DIGITS + 1] = "", text[2 * WIRE_TARGET_MAX];

        if (e->kind != EXTENSION_NODE)
                (void) snprintf(seqno, sizeof(seqno), "%02x%02x%02x%02x", e->seqno[0], e->seqno[1],
                        e->seqno[2], e->seqno[3]);
        if (e->kind == EXTENSION_REPORT)
                (void) snprintf(part, sizeof(part), "%02x", e->part);
        (void) snprintf(text, sizeof(text), PREFIX "%c%s%s%s", (char) e->kind, seqno, part, e->node);
        if (extension_decode(action, text).kind == EXTENSION_NONE)
                return -EINVAL;
        memset(ret, 0, WIRE_TARGET_MAX + 1);
        memcpy(ret, text, strlen(text) + 1);
        return 0;
}

bool extension_wants_early_reply(const Request *request) {
        const Extension e = extension_decode(request->action, request->target);

        return request->action == ACTION_REBOOT && request->flags & EXTENSION_FLAG_EARLY_REPLY &&
               e.kind == EXTENSION_NODE && !wire_is_uuid(e.node);
}

uint8_t extension_node_reply(Reply reply) {
        return reply == REPLY_LIST ? REPLY_NODE_LIST : (uint8_t) (reply | NODE_REPLY_BIT);
}

bool extension_decode_node_reply(uint8_t code, uint8_t *ret) {
        if (code != REPLY_NODE_LIST && (code < NODE_REPLY_BIT || code > (NODE_REPLY_BIT | REPLY_DENIED)))
                return false;
        *ret = code == REPLY_NODE_LIST ? REPLY_LIST : (uint8_t) (code - NODE_REPLY_BIT);
        return true;
}

void extension_encode_poll_reply(
        const uint8_t seqno[static 4], uint8_t code, uint8_t ret[static EXTENSION_POLL_REPLY_SIZE]) {
        wire_encode_serial_reply(REPLY_POLL, ret);
        memcpy(ret + WIRE_SERIAL_REPLY_SIZE, seqno, 4);
        ret[EXTENSION_POLL_REPLY_SIZE - 1] = code;
}

bool extension_decode_poll_reply(
        const uint8_t bytes[static EXTENSION_POLL_REPLY_SIZE], const uint8_t seqno[static 4], uint8_t *ret) {
        uint8_t expected[EXTENSION_POLL_REPLY_SIZE];

        extension_encode_poll_reply(seqno, bytes[EXTENSION_POLL_REPLY_SIZE - 1], expected);
        if (memcmp(bytes, expected, sizeof(expected)) != 0)
                return false;
        *ret = bytes[EXTENSION_POLL_REPLY_SIZE - 1];
        return true;
}
