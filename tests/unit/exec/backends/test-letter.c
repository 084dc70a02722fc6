/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <string.h>

#include "backends/hosts/layout.h"

static const char secret[] = "0123456789abcdef0123456789abcdef",
                  other_secret[] = "fedcba9876543210fedcba9876543210";

static AuthKey *key_new(const char *bytes) {
        AuthKey *k = NULL;

        cr_assert_eq(auth_key_new(bytes, strlen(bytes), &k, NULL), 0);
        return k;
}

static const LetterHead head = { .kind = LETTER_ORDER,
        .from = { { 1, 2, 3 } },
        .to = { { 4, 5, 6 } },
        .life = 0x1122334455667788,
        .clock_usec = 99,
        .number = UINT64_MAX };

static PassedOrder some_order(void) {
        return (PassedOrder){ .ticket = { 7, 8, 9 },
                .granted = 1,
                .order = { .id = { 1 },
                        .question = { 2 },
                        .asked_usec = 3,
                        .action = ACTION_REBOOT,
                        .uuid = "00000000-0000-4000-8000-000000000001",
                        .requester = { .transport = "tcp",
                                .source = "10.0.0.1",
                                .family = 2,
                                .address = { 10, 0, 0, 1 },
                                .interface = 5,
                                .cid = 6,
                                .key = "default",
                                .key_file = "default.next",
                                .protocol = "v1",
                                .uuid = "00000000-0000-4000-8000-000000000002",
                                .name = "web2",
                                .labels = "a b",
                                .port = "vnet1",
                                .likely_uuid = "00000000-0000-4000-8000-000000000003",
                                .filter = "none" } } };
}

static void write_order(Letter *l, const AuthKey *key) {
        const PassedOrder p = some_order();

        letter_begin(l, &head);
        letter_put(l, &passed_order_layout, &p);
        cr_assert_eq(letter_seal(l, key), 0);
}

Test(letter, brings_all_that_was_put_in) {
        const PassedOrder sent = some_order();
        PassedOrder came = {};
        LetterHead h = {};
        Letter l;
        AuthKey *key = key_new(secret);

        write_order(&l, key);
        cr_assert_eq(letter_open(&l, key, &h), 0);
        cr_expect_eq(memcmp(&h, &head, sizeof(h)), 0);
        cr_assert(letter_get(&l, &passed_order_layout, &came));
        cr_expect_eq(memcmp(&came, &sent, sizeof(came)), 0);
        cr_expect(letter_is_read(&l));
        cr_expect_not(letter_get(&l, &record_layout, &(WorkerRecord){}), "there is nothing more");
        auth_key_free(key);
}

Test(letter, no_bit_can_be_changed_and_no_byte_left_out) {
        AuthKey *key = key_new(secret), *other = key_new(other_secret);
        LetterHead h;
        Letter l, copy;

        write_order(&l, key);
        for (size_t i = 0; i < l.n; i++) {
                copy = l;
                copy.bytes[i] ^= (uint8_t) (1 << i % 8);
                cr_expect_eq(letter_open(&copy, key, &h), -EBADMSG, "byte %zu", i);
                copy = l;
                copy.n = i;
                cr_expect_eq(letter_open(&copy, key, &h), -EBADMSG, "%zu bytes", i);
        }
        cr_expect_eq(letter_open(&l, other, &h), -EBADMSG, "another key");
        auth_key_free(key);
        auth_key_free(other);
}

Test(letter, values_out_of_range_are_refused) {
        AuthKey *key = key_new(secret);
        WorkerEvent e = { .result = _WORKER_RESULT_MAX };
        LetterHead h;
        Letter l;

        letter_begin(&l, &head);
        letter_put(&l, &event_layout, &e);
        cr_assert_eq(letter_seal(&l, key), 0);
        cr_assert_eq(letter_open(&l, key, &h), 0);
        cr_expect_not(letter_get(&l, &event_layout, &e));

        letter_begin(&l, &(LetterHead){ .kind = _LETTER_MAX });
        cr_assert_eq(letter_seal(&l, key), 0);
        cr_expect_eq(letter_open(&l, key, &h), -EOPNOTSUPP);
        auth_key_free(key);
}

Test(letter, too_much_does_not_fit) {
        AuthKey *key = key_new(secret);
        WorkerRecord r = { .state = 1 };
        Letter l;

        memset(r.name, 'x', sizeof(r.name) - 1);
        memset(r.uuid, 'x', sizeof(r.uuid) - 1);
        letter_begin(&l, &head);
        for (unsigned i = 0; i < 128; i++)
                letter_put(&l, &record_layout, &r);
        cr_expect_eq(letter_seal(&l, key), 0, "one part of a list");
        letter_begin(&l, &head);
        for (unsigned i = 0; i < 256; i++)
                letter_put(&l, &record_layout, &r);
        cr_expect_eq(letter_seal(&l, key), -EMSGSIZE);
        auth_key_free(key);
}
