/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the reply parser with tagged, untagged and serial input. The first byte selects the action. */

#include "handshake.h"
#include "reply-parser.h"

#include <string.h>

#define check(x) ((x) ? (void) 0 : __builtin_trap())

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_answer(const ReplyParser *a) {
        check((a->state == PARSER_FAILED || a->state == PARSER_COMPLETE) == (reply_parser_want(a) == 0));
        check(a->state == PARSER_COMPLETE || a->verdict == VERDICT_FAILED);
        check(a->verdict != VERDICT_OFF || a->action == ACTION_STATUS);
        check(a->n_records == 0 || a->action == ACTION_LIST);
        check(a->n_records <= REPLY_RECORDS_MAX && (a->n_records == 0 || a->records));
        for (size_t i = 0; i < a->n_records; i++)
                check(utf8_is_printable((const uint8_t *) a->records[i].name, strlen(a->records[i].name)) &&
                        utf8_is_printable((const uint8_t *) a->records[i].uuid, strlen(a->records[i].uuid)));
}

/* Feeds the input in the same chunks as stream_finish(). */
static void fuzz_stream(Action action, const uint8_t *data, size_t size) {
        size_t used = 0, want;
        ReplyParser a;

        reply_parser_start(&a, action);
        while ((want = reply_parser_want(&a)) > 0 && size - used >= want) {
                reply_parser_feed(&a, data + used);
                used += want;
                check_answer(&a);
        }
        reply_parser_done(&a);
}

/* No reply about a node counts unless the host has marked it. */
static void fuzz_node_reply(Action action, const uint8_t *data, size_t size) {
        size_t used = 0, want;
        ReplyParser a;

        reply_parser_start(&a, action);
        a.by_node = a.may_be_pending = true;
        for (; (want = reply_parser_want(&a)) > 0 && size - used >= want; used += want) {
                reply_parser_feed(&a, data + used);
                check_answer(&a);
        }
        if (a.state == PARSER_COMPLETE && a.verdict != VERDICT_PENDING)
                check((data[0] >= 0x10 && data[0] <= 0x13) || data[0] == REPLY_NODE_LIST);
        reply_parser_done(&a);
}

static void start_tagged(ReplyParser *a, const AuthKey *k, const Fx2Transcript *t, Action action) {
        reply_parser_start(a, action);
        reply_parser_expect_tag(a, k, t);
}

/* A tag taken from the input never verifies. With the correct tag, the result equals the untagged one, and is not
 * visible before the tag. */
static void fuzz_tagged(const AuthKey *k, Action action, const uint8_t *data, size_t size) {
        static const Fx2Transcript transcript = { { 1 } };
        uint8_t right[WIRE_MAC_SIZE];
        size_t used = 0, want;
        ReplyParser a, plain;
        Fx2Tag tag;

        start_tagged(&a, k, &transcript, action);
        while ((want = reply_parser_want(&a)) > 0 && size - used >= want) {
                reply_parser_feed(&a, data + used);
                used += want;
                check_answer(&a);
                check(a.state != PARSER_COMPLETE && a.verdict == VERDICT_FAILED);
        }
        reply_parser_done(&a);

        start_tagged(&a, k, &transcript, action);
        reply_parser_start(&plain, action);
        fx2_tag_begin(k, &transcript, &tag);
        for (used = 0; (want = reply_parser_want(&a)) > 0 && a.state != PARSER_TAG && size - used >= want;
                used += want) {
                reply_parser_feed(&a, data + used);
                reply_parser_feed(&plain, data + used);
                fx2_tag_add(&tag, data + used, want);
                check_answer(&a);
        }
        fx2_tag_end(&tag, right);
        if (a.state == PARSER_TAG) {
                check(reply_parser_want(&plain) == 0 && a.verdict == VERDICT_FAILED && !a.reason[0]);
                reply_parser_feed(&a, right);
                check_answer(&a);
        }
        if (plain.listed &&
                plain.reply == REPLY_FAILURE) /* accepted only from fence_virtd, which sends no tag */
                check(a.verdict == VERDICT_FAILED);
        else
                check(a.state == plain.state && a.verdict == plain.verdict &&
                        a.n_records == plain.n_records && strcmp(a.reason, plain.reason) == 0);
        reply_parser_done(&a);
        reply_parser_done(&plain);
}

static void fuzz_serial(Action action, const uint8_t *data, size_t size) {
        SerialReader r;
        ReplyParser a;

        reply_parser_start(&a, action);
        serial_reader_start(&r, &a);
        for (size_t i = 0; i < size; i++)
                serial_reader_feed(&r, data[i]);
        check_answer(&a);
        reply_parser_done(&a);
}

/* A proof taken from the input never verifies. */
static void fuzz_proof(const AuthKey *k, const uint8_t proof[static HANDSHAKE_PROOF_SIZE]) {
        static const uint8_t random[WIRE_FX2_RANDOM_SIZE] = { 0xff }, packet[WIRE_PACKET_SIZE] = { 1 };
        SentPackets sent = {};
        GuestHandshake c;

        sent_add(&sent, packet);
        handshake_start(&c, k, HASH_SHA256, random);
        check(!handshake_prove(&c, &sent, proof) && c.state == HANDSHAKE_REFUSED && !c.fx2);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        static const uint8_t bytes[64] = { 1 };
        AuthKey *k = NULL;
        Action action;

        if (size == 0)
                return 0;
        check(auth_key_new(bytes, sizeof(bytes), &k, NULL) == 0);
        action = (Action) (data[0] % _ACTION_MAX);
        fuzz_stream(action, data + 1, size - 1);
        fuzz_node_reply(action, data + 1, size - 1);
        fuzz_tagged(k, action, data + 1, size - 1);
        fuzz_serial(action, data + 1, size - 1);
        if (size == HANDSHAKE_PROOF_SIZE)
                fuzz_proof(k, data);
        auth_key_free(k);
        return 0;
}
