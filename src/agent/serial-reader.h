/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds a host's answer in the bytes from a serial line. Anything may precede the magic, and lists
 * have no frame. Does no I/O. */

#include "reply-parser.h"

typedef struct SerialReader {
        ReplyParser *parser;
        uint8_t bytes[WIRE_RECORD_SIZE];
        size_t n;
} SerialReader;

/* The caller has called reply_parser_start(). */
void serial_reader_start(SerialReader *r, ReplyParser *parser);

void serial_reader_feed(SerialReader *r, uint8_t byte);
