/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "serial-reader.h"

#include <string.h>

/* The byte that follows a false magic which overlaps the real one: "abbabba". */
enum { SECOND_OF_MAGIC = 0x62 };

void serial_reader_start(SerialReader *r, ReplyParser *parser) {
        *r = (SerialReader){ .parser = parser };
}

/* Uses a sliding window of five bytes, so that preceding noise cannot hide the magic. */
static void feed_frame(SerialReader *r, uint8_t byte) {
        uint8_t reply;

        if (r->n == WIRE_SERIAL_REPLY_SIZE)
                memmove(r->bytes, r->bytes + 1, --r->n);
        r->bytes[r->n++] = byte;
        if (r->n < WIRE_SERIAL_REPLY_SIZE || wire_decode_serial_reply(r->bytes, &reply) < 0 ||
                reply == SECOND_OF_MAGIC)
                return;
        r->n = 0;
        reply_parser_feed(r->parser, &reply);
}

void serial_reader_feed(SerialReader *r, uint8_t byte) {
        if (reply_parser_want(r->parser) == 1) {
                feed_frame(r, byte);
                return;
        }
        if (reply_parser_want(r->parser) != WIRE_RECORD_SIZE)
                return;
        r->bytes[r->n++] = byte;
        if (r->n == WIRE_RECORD_SIZE) {
                r->n = 0;
                reply_parser_feed(r->parser, r->bytes);
        }
}
