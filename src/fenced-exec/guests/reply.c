/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/reply.h"

static size_t byte_size(ReplyFraming framing) {
        return framing == REPLY_SERIAL ? WIRE_SERIAL_REPLY_SIZE : 1;
}

static void put_byte(ReplyFraming framing, Reply reply, uint8_t *p) {
        if (framing == REPLY_SERIAL)
                wire_encode_serial_reply(reply, p);
        else
                *p = (uint8_t) reply;
}

int reply_status(ReplyFraming framing, Reply reply, uint8_t **ret, size_t *ret_size) {
        if ((unsigned) framing >= _REPLY_FRAMING_MAX || (unsigned) reply > REPLY_DENIED)
                return -EINVAL;
        uint8_t *bytes = calloc(1, byte_size(framing));
        if (!bytes)
                return -ENOMEM;
        put_byte(framing, reply, bytes);
        *ret = bytes;
        *ret_size = byte_size(framing);
        return 0;
}

int reply_list(ReplyFraming framing, const Record *records, size_t n, uint8_t **ret, size_t *ret_size) {
        if ((unsigned) framing >= _REPLY_FRAMING_MAX || n > SIZE_MAX / WIRE_RECORD_SIZE - 2)
                return -EINVAL;
        size_t around = byte_size(framing), size = around + (n + 1) * WIRE_RECORD_SIZE + around;
        _cleanup_free_ uint8_t *bytes = calloc(1, size); /* a zero record ends the list */
        if (!bytes)
                return -ENOMEM;
        put_byte(framing, REPLY_LIST, bytes);
        for (size_t i = 0; i < n; i++) {
                int r = wire_encode_record(records + i, bytes + around + i * WIRE_RECORD_SIZE);

                if (r < 0)
                        return r;
        }
        /* On a channel, the distribution's agent ignores this byte, but takes that of an abandoned list for its next reply. */
        put_byte(framing, framing == REPLY_SERIAL ? REPLY_FAILURE : REPLY_SUCCESS, bytes + size - around);
        *ret = TAKE(bytes, NULL);
        *ret_size = size;
        return 0;
}

void reply_set_code(ReplyFraming framing, uint8_t code, uint8_t *bytes) {
        bytes[byte_size(framing) - 1] = code;
}
