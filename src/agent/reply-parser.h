/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads a host's answer from the bytes that follow authentication. Does no I/O, but allocates
 * memory for a list.
 *
 *   PARSER_CODE --253--> PARSER_RECORDS --zero record--> PARSER_LIST_END --0--> PARSER_COMPLETE
 *        '--a reply that fits the question-----------------------------------^
 *
 * An answer that does not fit the question ends in PARSER_FAILED: a list in reply to "off" says
 * nothing about the domain. In FX2, a tag over all bytes follows every answer (PARSER_TAG). Until
 * the tag is verified, no answer counts. */

#include "action.h"
#include "auth-fx2.h"
#include "base.h"
#include "wire.h"

enum { REPLY_RECORDS_MAX = 65536 };

/* What the agent reports, as text and exit status. Zero claims nothing. */
typedef enum Verdict {
        VERDICT_FAILED = 0, /* the host says so, was not reached, or did not authenticate */
        VERDICT_NO_REPLY, /* the host has the request, but did not answer */
        VERDICT_DENIED,
        VERDICT_SUCCESS, /* for "status": the domain is on */
        VERDICT_OFF, /* for "status" only */
        _VERDICT_MAX,
} Verdict;

typedef enum ReplyParserState {
        PARSER_FAILED = 0,
        PARSER_CODE,
        PARSER_RECORDS,
        PARSER_LIST_END,
        PARSER_TAG,
        PARSER_COMPLETE,
} ReplyParserState;

/* What happened to a request without an answer. This decides whether the agent may ask again. */
typedef enum RetryClass {
        RETRY_NEVER = 0, /* there is an answer, or asking again would not help */
        RETRY_UNREACHABLE, /* the host was not reached */
        RETRY_DISCONNECTED, /* the host did nothing, or will recognise the same request */
        RETRY_IN_DOUBT, /* the host may have acted, and would act a second time */
} RetryClass;

typedef struct ReplyParser {
        ReplyParserState state;
        Action action; /* the question */
        Verdict verdict; /* the host's when COMPLETE; before that FAILED, or set by the transport */
        RetryClass retry;
        Record *records; /* owned */
        size_t n_records, n_allocated;
        char reason[256]; /* one sentence that says what went wrong, or "" */
        bool tagged; /* FX2 */
        Fx2Tag tag; /* over the bytes read so far */
        bool listed; /* the answer is a list */
        uint8_t reply; /* the answer, or the end of a list */
} ReplyParser;

void reply_parser_start(ReplyParser *rp, Action action);

/* Call this before reply_parser_feed() if a tag over the transcript and the answer will follow. */
void reply_parser_expect_tag(ReplyParser *rp, const AuthKey *key, const Fx2Transcript *transcript);

/* The number of bytes that come next: 1, WIRE_RECORD_SIZE, WIRE_MAC_SIZE, or 0 at the end. */
size_t reply_parser_want(const ReplyParser *rp);

/* Takes exactly reply_parser_want() bytes. */
void reply_parser_feed(ReplyParser *rp, const uint8_t *bytes);

/* Sets verdict and reason, and drops what was read so far. */
void reply_parser_fail(ReplyParser *rp, Verdict verdict, const char *format, ...) _printf_(3, 4);

/* Tells by the negative errno of a failed connection whether the host may be back in a moment. */
RetryClass retry_class_from_errno(int error);

/* Frees the records. */
void reply_parser_done(ReplyParser *rp);
