/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses the host's reply, which follows the handshake. Does no I/O, but allocates memory for a list.
 *
 *   PARSER_CODE --253--> PARSER_RECORDS --zero record--> PARSER_LIST_END --0--> PARSER_COMPLETE
 *        '--a code that is valid for the action----------------------------------^
 *
 * A reply that is invalid for the action, such as a list for "off", leads to PARSER_FAILED. In FX2 every reply is
 * followed by a tag over all its bytes (PARSER_TAG), and has no effect until the tag is verified. */

#include "protocol/action.h"
#include "protocol/auth-fx2.h"
#include "protocol/wire.h"

enum { REPLY_RECORDS_MAX = 65536 };

/* Determines the agent's output and exit status. Zero is a failure. */
typedef enum ReplyVerdict {
        VERDICT_FAILED = 0, /* reported by the host, or the host was unreachable or not authenticated */
        VERDICT_NO_REPLY, /* the host may have the request, but did not reply */
        VERDICT_DENIED,
        VERDICT_SUCCESS, /* for "status": the domain is on */
        VERDICT_OFF, /* for "status" only */
        VERDICT_PENDING, /* only within the transport that has set may_be_pending */
        _VERDICT_MAX,
} ReplyVerdict;

typedef enum ReplyParserState {
        PARSER_FAILED = 0,
        PARSER_CODE,
        PARSER_RECORDS,
        PARSER_LIST_END,
        PARSER_TAG,
        PARSER_COMPLETE,
} ReplyParserState;

/* Why a request got no reply, which decides whether it may be retried. */
typedef enum RetryClass {
        RETRY_NEVER = 0, /* there is a reply, or a retry would not help */
        RETRY_UNREACHABLE, /* the host's service, which may be restarting */
        RETRY_ABSENT, /* the host itself does not answer on the network */
        RETRY_DISCONNECTED, /* the host did nothing, or will recognise the same request */
        RETRY_IN_DOUBT, /* the host may have acted, and would act a second time */
} RetryClass;

typedef struct ReplyParser {
        ReplyParserState state;
        Action action;
        bool by_node; /* only a host that has translated the node's name gives a valid reply */
        bool may_be_pending;
        ReplyVerdict verdict; /* from the host when COMPLETE; otherwise FAILED, or set by the transport */
        RetryClass retry;
        Record *records; /* owned */
        size_t n_records;
        char reason[256]; /* error message, or "" */
        bool tagged; /* FX2 */
        Fx2Tag tag; /* over the bytes read so far */
        bool translated; /* the reply has the code for nodes */
        bool listed; /* the reply is a list */
        uint8_t reply; /* the reply code, or the code that terminates a list */
} ReplyParser;

void reply_parser_start(ReplyParser *rp, Action action);

/* Drops what was read, and expects the reply to the same request. */
void reply_parser_restart(ReplyParser *rp);

/* Call before reply_parser_feed() if a tag over the transcript and the reply will follow. */
void reply_parser_expect_tag(ReplyParser *rp, const AuthKey *key, const Fx2Transcript *transcript);

/* The number of bytes that come next: 1, WIRE_RECORD_SIZE, WIRE_MAC_SIZE, or 0 at the end. */
size_t reply_parser_want(const ReplyParser *rp);

/* Takes exactly reply_parser_want() bytes. */
void reply_parser_feed(ReplyParser *rp, const uint8_t *bytes);

/* Sets verdict and reason, and drops what was read so far. */
void reply_parser_fail(ReplyParser *rp, ReplyVerdict verdict, const char *format, ...) _printf_(3, 4);

/* Classifies the negative errno of a failed connect(): transient errors are RETRY_UNREACHABLE. */
RetryClass retry_class_from_errno(int error);

/* Frees the records. */
void reply_parser_done(ReplyParser *rp);

/* Extracts the reply from a serial byte stream, skipping noise before the magic. List records are unframed. No I/O. */

typedef struct SerialReader {
        ReplyParser *parser;
        uint8_t bytes[WIRE_RECORD_SIZE];
        size_t n;
} SerialReader;

/* The caller has called reply_parser_start(). */
void serial_reader_start(SerialReader *reader, ReplyParser *parser);

void serial_reader_feed(SerialReader *reader, uint8_t byte);
