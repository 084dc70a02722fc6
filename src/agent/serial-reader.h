/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Extracts the reply from a serial byte stream, skipping noise before the magic. List records are unframed. No I/O. */

#include "reply-parser.h"

typedef struct SerialReader {
        ReplyParser *parser;
        uint8_t bytes[WIRE_RECORD_SIZE];
        size_t n;
} SerialReader;

/* The caller has called reply_parser_start(). */
void serial_reader_start(SerialReader *r, ReplyParser *parser);

void serial_reader_feed(SerialReader *r, uint8_t byte);
