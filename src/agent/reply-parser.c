/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "reply-parser.h"
#include "protocol/extension.h"

#include <stdarg.h>
#include <stdio.h>

void reply_parser_start(ReplyParser *rp, Action action) {
        *rp = (ReplyParser){ .state = PARSER_CODE, .action = action };
}

void reply_parser_restart(ReplyParser *rp) {
        reply_parser_done(rp);
        *rp = (ReplyParser){ .state = PARSER_CODE,
                .action = rp->action,
                .by_node = rp->by_node,
                .may_be_pending = rp->may_be_pending };
}

void reply_parser_expect_tag(ReplyParser *rp, const AuthKey *key, const Fx2Transcript *transcript) {
        fx2_tag_begin(key, transcript, &rp->tag);
        rp->tagged = true;
}

void reply_parser_done(ReplyParser *rp) {
        free(rp->records);
        rp->records = NULL;
        rp->n_records = 0;
        fx2_tag_done(&rp->tag);
}

void reply_parser_fail(ReplyParser *rp, ReplyVerdict verdict, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        (void) vsnprintf(rp->reason, sizeof(rp->reason), format, ap);
        va_end(ap);
        reply_parser_done(rp);
        rp->state = PARSER_FAILED;
        rp->verdict = verdict;
}

size_t reply_parser_want(const ReplyParser *rp) {
        switch (rp->state) {
        case PARSER_CODE:
        case PARSER_LIST_END:
                return 1;
        case PARSER_RECORDS:
                return WIRE_RECORD_SIZE;
        case PARSER_TAG:
                return WIRE_MAC_SIZE;
        case PARSER_FAILED:
        case PARSER_COMPLETE:
                break;
        }
        return 0;
}

RetryClass retry_class_from_errno(int error) {
        static const int transient[] = { ECONNREFUSED, ECONNRESET, ETIMEDOUT, EHOSTUNREACH, EHOSTDOWN,
                ENETUNREACH, ENETDOWN };

        for (size_t i = 0; i < ELEMENTSOF(transient); i++)
                if (error == -transient[i])
                        return RETRY_UNREACHABLE;
        return RETRY_NEVER;
}

static void set_verdict(ReplyParser *rp, ReplyVerdict verdict) {
        rp->verdict = verdict;
        rp->state = PARSER_COMPLETE;
}

/* fence_virtd's cpg backend, which never sends a tag, terminates a valid list with REPLY_FAILURE. */
static bool list_is_good(const ReplyParser *rp) {
        return rp->reply == REPLY_SUCCESS || (rp->reply == REPLY_FAILURE && !rp->tagged);
}

/* Called once the reply is complete and its tag, if any, is verified. */
static void evaluate_reply(ReplyParser *rp) {
        bool list = rp->action == ACTION_LIST;

        if (rp->may_be_pending && rp->reply == REPLY_PENDING)
                set_verdict(rp, VERDICT_PENDING);
        else if (rp->by_node && !rp->translated)
                reply_parser_fail(rp, VERDICT_FAILED,
                        "The host cannot translate the names of nodes (node_names). Replace its fence_virtd by fence-virt, or "
                        "give the fence device a pcmk_host_map instead");
        else if (rp->listed == list && (list ? list_is_good(rp) : rp->reply == REPLY_SUCCESS))
                set_verdict(rp, VERDICT_SUCCESS);
        else if (rp->listed)
                reply_parser_fail(rp, VERDICT_FAILED, "The host's list ended with an error (%u)", rp->reply);
        else if (rp->reply == REPLY_FAILURE)
                set_verdict(rp, VERDICT_FAILED);
        else if (rp->reply == REPLY_DENIED)
                set_verdict(rp, VERDICT_DENIED);
        else if (rp->reply == REPLY_OFF && rp->action == ACTION_STATUS)
                set_verdict(rp, VERDICT_OFF);
        else
                reply_parser_fail(rp, VERDICT_FAILED,
                        "The host's reply (%u) is not valid for the action (%s)", rp->reply,
                        action_to_string(rp->action));
}

static void take_reply(ReplyParser *rp, uint8_t reply) {
        if (rp->state == PARSER_CODE && rp->by_node)
                rp->translated = extension_decode_node_reply(reply, &reply);
        if (rp->state == PARSER_CODE && reply == REPLY_LIST && rp->action == ACTION_LIST) {
                rp->listed = true;
                rp->state = PARSER_RECORDS;
                return;
        }
        rp->reply = reply;
        if (rp->tagged)
                rp->state = PARSER_TAG;
        else
                evaluate_reply(rp);
}

static bool append_record(ReplyParser *rp, const Record *record) {
        Record *records = array_grow(rp->records, rp->n_records, sizeof(*records));

        if (!records)
                return false;
        rp->records = records;
        rp->records[rp->n_records++] = *record;
        return true;
}

static void take_record(ReplyParser *rp, const uint8_t bytes[static WIRE_RECORD_SIZE]) {
        Record record;
        int r = wire_decode_record(bytes, &record);

        if (r == 0)
                rp->state = PARSER_LIST_END;
        else if (r < 0)
                reply_parser_fail(
                        rp, VERDICT_FAILED, "Entry %zu of the host's list is malformed", rp->n_records + 1);
        else if (rp->n_records >= REPLY_RECORDS_MAX)
                reply_parser_fail(
                        rp, VERDICT_FAILED, "The host's list has more than %d entries", REPLY_RECORDS_MAX);
        else if (!append_record(rp, &record))
                reply_parser_fail(rp, VERDICT_FAILED, "Out of memory for the host's list");
}

void reply_parser_feed(ReplyParser *rp, const uint8_t *bytes) {
        if (rp->tagged && rp->state != PARSER_TAG)
                fx2_tag_add(&rp->tag, bytes, reply_parser_want(rp));
        switch (rp->state) {
        case PARSER_CODE:
        case PARSER_LIST_END:
                take_reply(rp, *bytes);
                return;
        case PARSER_RECORDS:
                take_record(rp, bytes);
                return;
        case PARSER_TAG:
                if (fx2_tag_verify(&rp->tag, bytes))
                        evaluate_reply(rp);
                else
                        reply_parser_fail(rp, VERDICT_FAILED,
                                "The reply failed authentication: it was forged or truncated");
                return;
        case PARSER_FAILED:
        case PARSER_COMPLETE:
                return;
        }
}

/* --- serial framing --- */

/* The byte that follows a false magic which overlaps the real one: "abbabba". */
enum { SECOND_OF_MAGIC = 0x62 };

void serial_reader_start(SerialReader *reader, ReplyParser *parser) {
        *reader = (SerialReader){ .parser = parser };
}

/* Uses a sliding window of five bytes, so that preceding noise cannot hide the magic. The reply to another agent's
 * poll is noise. */
static void feed_frame(SerialReader *reader, uint8_t byte) {
        uint8_t reply;

        if (reader->n == WIRE_SERIAL_REPLY_SIZE)
                memmove(reader->bytes, reader->bytes + 1, --reader->n);
        reader->bytes[reader->n++] = byte;
        if (reader->n < WIRE_SERIAL_REPLY_SIZE || wire_decode_serial_reply(reader->bytes, &reply) < 0 ||
                reply == SECOND_OF_MAGIC || reply == REPLY_POLL)
                return;
        reader->n = 0;
        reply_parser_feed(reader->parser, &reply);
}

void serial_reader_feed(SerialReader *reader, uint8_t byte) {
        if (reply_parser_want(reader->parser) == 1) {
                feed_frame(reader, byte);
                return;
        }
        if (reply_parser_want(reader->parser) != WIRE_RECORD_SIZE)
                return;
        reader->bytes[reader->n++] = byte;
        if (reader->n == WIRE_RECORD_SIZE) {
                reader->n = 0;
                reply_parser_feed(reader->parser, reader->bytes);
        }
}
