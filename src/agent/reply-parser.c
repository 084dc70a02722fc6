/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "reply-parser.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void reply_parser_start(ReplyParser *rp, Action action) {
        *rp = (ReplyParser){ .state = PARSER_CODE, .action = action };
}

void reply_parser_expect_tag(ReplyParser *rp, const AuthKey *key, const Fx2Transcript *transcript) {
        fx2_tag_begin(key, transcript, &rp->tag);
        rp->tagged = true;
}

void reply_parser_done(ReplyParser *rp) {
        free(rp->records);
        rp->records = NULL;
        rp->n_records = rp->n_allocated = 0;
        fx2_tag_done(&rp->tag);
}

void reply_parser_fail(ReplyParser *rp, Verdict verdict, const char *format, ...) {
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

static void complete(ReplyParser *rp, Verdict verdict) {
        rp->verdict = verdict;
        rp->state = PARSER_COMPLETE;
}

/* fence_virtd's cpg backend, which never sends a tag, terminates a valid list with REPLY_FAILURE. */
static bool list_is_good(const ReplyParser *rp) {
        return rp->reply == REPLY_SUCCESS || (rp->reply == REPLY_FAILURE && !rp->tagged);
}

/* Called once the reply is complete and its tag, if any, is verified. */
static void evaluate(ReplyParser *rp) {
        bool list = rp->action == ACTION_LIST;

        if (rp->listed == list && (list ? list_is_good(rp) : rp->reply == REPLY_SUCCESS))
                complete(rp, VERDICT_SUCCESS);
        else if (rp->listed)
                reply_parser_fail(rp, VERDICT_FAILED, "The host's list ended with an error (%u)", rp->reply);
        else if (rp->reply == REPLY_FAILURE)
                complete(rp, VERDICT_FAILED);
        else if (rp->reply == REPLY_DENIED)
                complete(rp, VERDICT_DENIED);
        else if (rp->reply == REPLY_OFF && rp->action == ACTION_STATUS)
                complete(rp, VERDICT_OFF);
        else
                reply_parser_fail(rp, VERDICT_FAILED,
                        "The host's reply (%u) is not valid for the action (%s)", rp->reply,
                        action_to_string(rp->action));
}

static void take_reply(ReplyParser *rp, uint8_t reply) {
        if (rp->state == PARSER_CODE && reply == REPLY_LIST && rp->action == ACTION_LIST) {
                rp->listed = true;
                rp->state = PARSER_RECORDS;
                return;
        }
        rp->reply = reply;
        if (rp->tagged)
                rp->state = PARSER_TAG;
        else
                evaluate(rp);
}

static bool grow_records(ReplyParser *rp) {
        size_t n = rp->n_allocated ? rp->n_allocated * 2 : 16;
        Record *p;

        if (rp->n_records < rp->n_allocated)
                return true;
        p = reallocarray(rp->records, n, sizeof(*p));
        if (p) {
                rp->records = p;
                rp->n_allocated = n;
        }
        return p;
}

static void take_record(ReplyParser *rp, const uint8_t bytes[static WIRE_RECORD_SIZE]) {
        Record r;
        int k = wire_decode_record(bytes, &r);

        if (k == 0)
                rp->state = PARSER_LIST_END;
        else if (k < 0)
                reply_parser_fail(
                        rp, VERDICT_FAILED, "Entry %zu of the host's list is malformed", rp->n_records + 1);
        else if (rp->n_records >= REPLY_RECORDS_MAX)
                reply_parser_fail(
                        rp, VERDICT_FAILED, "The host's list has more than %d entries", REPLY_RECORDS_MAX);
        else if (!grow_records(rp))
                reply_parser_fail(rp, VERDICT_FAILED, "Out of memory for the host's list");
        else
                rp->records[rp->n_records++] = r;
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
                        evaluate(rp);
                else
                        reply_parser_fail(rp, VERDICT_FAILED,
                                "The reply failed authentication: it was forged or truncated");
                return;
        case PARSER_FAILED:
        case PARSER_COMPLETE:
                return;
        }
}
