/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <string.h>

#include "reply-parser.h"
#include "vectors.h"

static void feed(ReplyParser *a, Action action, const void *bytes, size_t size) {
        SerialReader r;

        reply_parser_start(a, action);
        serial_reader_start(&r, a);
        for (size_t i = 0; i < size; i++)
                serial_reader_feed(&r, ((const uint8_t *) bytes)[i]);
}

Test(serial_reader, finds_the_reply_after_noise) {
        static const struct {
                const char *noise;
                size_t size;
        } table[] = {
                { "", 0 },
                { "a", 1 },
                { "ab", 2 },
                { "abb", 3 },
                { "\r\nlogin: ", 9 },
                { "aaaa", 4 },
                { "abababab", 8 },
                { "\0\0\xff", 3 },
                { "bbba", 4 },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                uint8_t bytes[32];
                ReplyParser a;

                memcpy(bytes, table[i].noise, table[i].size);
                wire_encode_serial_reply(REPLY_OFF, bytes + table[i].size);
                feed(&a, ACTION_STATUS, bytes, table[i].size + WIRE_SERIAL_REPLY_SIZE);
                cr_expect_eq(a.verdict, VERDICT_OFF, "row %zu", i);
        }
}

Test(serial_reader, finds_an_overlapping_magic) {
        ReplyParser a;

        feed(&a, ACTION_STATUS, "abbabba\2", 8);
        cr_expect_eq(a.verdict, VERDICT_OFF);
        feed(&a, ACTION_STATUS, "abbabbabba\2", 11);
        cr_expect_eq(a.verdict, VERDICT_OFF);
}

Test(serial_reader, requires_the_whole_magic) {
        for (size_t bit = 0; bit < 32; bit++) {
                uint8_t bytes[WIRE_SERIAL_REPLY_SIZE];
                ReplyParser a;

                wire_encode_serial_reply(REPLY_SUCCESS, bytes);
                bytes[bit / 8] ^= (uint8_t) (1U << bit % 8);
                feed(&a, ACTION_OFF, bytes, sizeof(bytes));
                cr_assert_eq(a.state, PARSER_CODE, "bit %zu", bit);
                cr_assert_eq(a.verdict, VERDICT_FAILED, "bit %zu", bit);
        }
}

Test(serial_reader, reads_every_captured_list) {
        size_t n = 0;

        for (size_t i = 0; i < ELEMENTSOF(vector_lists); i++) {
                _cleanup_(reply_parser_done) ReplyParser a = {};

                if (!vector_lists[i].serial)
                        continue;
                feed(&a, ACTION_LIST, vector_lists[i].bytes, vector_lists[i].size);
                cr_expect_eq(a.verdict, VERDICT_SUCCESS, "%s", vector_lists[i].name);
                cr_expect_eq(a.n_records, (vector_lists[i].size - 10) / WIRE_RECORD_SIZE - 1);
                n++;
        }
        cr_expect_gt(n, 0);
}

Test(serial_reader, truncated_list_is_incomplete) {
        for (size_t i = 0; i < ELEMENTSOF(vector_lists); i++)
                for (size_t size = 0; vector_lists[i].serial && size < vector_lists[i].size; size++) {
                        _cleanup_(reply_parser_done) ReplyParser a = {};

                        feed(&a, ACTION_LIST, vector_lists[i].bytes, size);
                        cr_assert_eq(a.verdict, VERDICT_FAILED, "%zu bytes", size);
                        cr_assert_neq(a.state, PARSER_COMPLETE, "%zu bytes", size);
                }
}
