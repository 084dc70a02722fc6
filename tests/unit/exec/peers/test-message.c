/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <string.h>

#include "peers/link/message.h"

static const char secret[] = "0123456789abcdef0123456789abcdef",
                  other_secret[] = "fedcba9876543210fedcba9876543210";

static AuthKey *key_new(const char *bytes) {
        AuthKey *k = NULL;

        cr_assert_eq(auth_key_new(bytes, strlen(bytes), &k, NULL), 0);
        return k;
}

static const MessageHeader head = { .kind = MESSAGE_REQUEST,
        .from = { { 1, 2, 3 } },
        .to = { { 4, 5, 6 } },
        .incarnation = 0x1122334455667788,
        .clock_usec = 99,
        .number = UINT64_MAX };

static ForwardedRequest some_request(void) {
        return (ForwardedRequest){ .lease = { 7, 8, 9 },
                .granted = 1,
                .request = { .id = { 1 },
                        .idempotency_key = { 2 },
                        .received_usec = 3,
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
                                .unused = "none" } } };
}

static void write_request(PeerMessage *l, const AuthKey *key) {
        const ForwardedRequest p = some_request();

        message_begin(l, &head);
        message_put(l, &forwarded_request_layout, &p);
        cr_assert_eq(message_sign(l, key), 0);
}

Test(message, round_trip_preserves_all_fields) {
        const ForwardedRequest sent = some_request();
        ForwardedRequest came = {};
        MessageHeader h = {};
        PeerMessage l;
        AuthKey *key = key_new(secret);

        write_request(&l, key);
        cr_assert_eq(message_open(&l, key, &h), 0);
        cr_expect_eq(memcmp(&h, &head, sizeof(h)), 0);
        cr_assert(message_get(&l, &forwarded_request_layout, &came));
        cr_expect_eq(memcmp(&came, &sent, sizeof(came)), 0);
        cr_expect(message_is_read(&l));
        cr_expect_not(message_get_record(&l, &(WorkerRecord){}), "there is nothing more");
        auth_key_free(key);
}

Test(message, no_bit_can_be_changed_and_no_byte_left_out) {
        AuthKey *key = key_new(secret), *other = key_new(other_secret);
        MessageHeader h;
        PeerMessage l, copy;

        write_request(&l, key);
        for (size_t i = 0; i < l.n; i++) {
                copy = l;
                copy.bytes[i] ^= (uint8_t) (1 << i % 8);
                cr_expect_eq(message_open(&copy, key, &h), -EBADMSG, "byte %zu", i);
                copy = l;
                copy.n = i;
                cr_expect_eq(message_open(&copy, key, &h), -EBADMSG, "%zu bytes", i);
        }
        cr_expect_eq(message_open(&l, other, &h), -EBADMSG, "another key");
        auth_key_free(key);
        auth_key_free(other);
}

Test(message, values_out_of_range_are_refused) {
        AuthKey *key = key_new(secret);
        WorkerEvent e = {};
        MessageHeader h;
        PeerMessage l;

        message_begin(&l, &head);
        size_t body = l.n;
        message_put_result(&l, &e, NULL);
        l.bytes[body] = 15; /* the result */
        cr_assert_eq(message_sign(&l, key), 0);
        cr_assert_eq(message_open(&l, key, &h), 0);
        cr_expect_not(message_get_result(&l, WORKER_JOB_ACT, &(PeerList){}, &e));

        message_begin(&l, &(MessageHeader){ .kind = _MESSAGE_TYPE_MAX });
        cr_assert_eq(message_sign(&l, key), 0);
        cr_expect_eq(message_open(&l, key, &h), -EOPNOTSUPP);
        auth_key_free(key);
}

Test(message, an_oversized_message_is_refused) {
        AuthKey *key = key_new(secret);
        static WorkerRecord records[300];
        PeerMessage l;

        for (WorkerRecord *r = records; r < records + ELEMENTSOF(records); r++) {
                memset(r->name, 'x', sizeof(r->name) - 1);
                memset(r->uuid, 'x', sizeof(r->uuid) - 1);
                memset(r->labels, 'x', sizeof(r->labels) - 1);
        }
        message_begin(&l, &head);
        cr_expect_eq(message_put_records(&l, records, ELEMENTSOF(records)), 128);
        cr_expect_eq(message_sign(&l, key), 0, "one part of a list");
        message_begin(&l, &head);
        for (unsigned i = 0; i < 256; i++)
                message_put_record(&l, &records[i]);
        cr_expect_eq(message_sign(&l, key), -EMSGSIZE);
        auth_key_free(key);
}

Test(message, the_requested_fence_is_an_extension_field) {
        static const uint8_t field[] = { 6, 0, 1, 0, ACTION_REBOOT };
        static PeerMessage m;

        message_put_fence(&m, ACTION_STATUS);
        cr_expect_eq(m.n, 0);
        cr_expect_eq(message_get_fence(&m), ACTION_NULL);
        message_put_fence(&m, ACTION_REBOOT);
        cr_assert_eq(m.n, sizeof(field));
        cr_expect_eq(memcmp(m.bytes, field, sizeof(field)), 0);
        cr_expect_eq(message_get_fence(&m), ACTION_REBOOT);
        m.bytes[4] = ACTION_ON;
        cr_expect_eq(message_get_fence(&m), ACTION_NULL);
}

Test(message, the_last_start_is_an_extension_field) {
        static const uint8_t field[] = { 8, 0, 4, 0, 2, 1, 0, 0 };
        static PeerMessage without, with;
        WorkerEvent e = { .job = WORKER_JOB_RESOLVE, .result = WORKER_NOT_FOUND };

        message_put_result(&without, &e, NULL);
        e.resolve.started_msec = 0x102;
        message_put_result(&with, &e, NULL);
        cr_assert_eq(with.n, without.n + sizeof(field));
        cr_expect_arr_eq(with.bytes + without.n, field, sizeof(field));
        cr_assert(message_get_result(&without, WORKER_JOB_RESOLVE, &(PeerList){}, &e));
        cr_expect_eq(e.resolve.started_msec, 0);
        cr_assert(message_get_result(&with, WORKER_JOB_RESOLVE, &(PeerList){}, &e));
        cr_expect_eq(e.resolve.started_msec, 0x102);
}

/* A sender may end a message between a domain and its labels. */
Test(message, labels_belong_to_the_domain_before_them_even_in_an_earlier_message) {
        static const WorkerRecord domain = { .name = "web1", .state = WORKER_STATE_RUNNING },
                                  labels = { .name = "red", .state = 255 };
        static PeerMessage first, second, result;
        PeerList list = {};
        WorkerEvent e = { .job = WORKER_JOB_LIST, .result = WORKER_OK, .n_records = 1 };

        message_put_record(&first, &domain);
        message_put_record(&second, &labels);
        cr_expect_not(message_get_records(&second, &(PeerList){}), "without a domain");
        second.at = 0;
        cr_assert(message_get_records(&first, &list) && message_get_records(&second, &list));
        cr_assert_eq(list.n, 1);
        cr_expect_str_eq(list.records[0].labels, "red");

        message_put_result(&result, &e, list.records);
        cr_expect_not(message_get_result(&result, WORKER_JOB_LIST, &(PeerList){ list.records, 1, 1 }, &e),
                "the labels were lost");
        result.at = 0;
        cr_assert(message_get_result(&result, WORKER_JOB_LIST, &list, &e));
        cr_expect_eq(e.n_records, 1);
        free(list.records);
}

Test(message, only_the_result_of_a_lookup_has_its_flags) {
        static PeerMessage m;
        WorkerEvent e = { .job = WORKER_JOB_RESOLVE, .result = WORKER_FOUND, .resolve.is_saved = true };

        message_put_result(&m, &e, NULL);
        cr_assert(message_get_result(&m, WORKER_JOB_RESOLVE, &(PeerList){}, &e));
        cr_expect(e.resolve.is_saved && !e.resolve.is_executing && e.resolve.obstacle == OBSTACLE_NONE);
        m.at = 0;
        cr_assert(message_get_result(&m, WORKER_JOB_ABSENCE, &(PeerList){}, &e));
        cr_expect_not(e.resolve.is_saved);
}

Test(message, the_node_of_a_request_is_an_extension_field) {
        static const NodeClaim sent = { .node = "node2",
                .requester = { .cid = 7, .key = "web", .name = "web1" } };
        static NodeClaim received;
        static PeerMessage m;

        message_put_claim(&m, &received);
        cr_expect_eq(m.n, 0);
        cr_expect_eq(message_get_claim(&m, &received), 0);
        message_put_claim(&m, &sent);
        cr_expect_eq(m.bytes[0], 9);
        cr_assert_eq(message_get_claim(&m, &received), 1);
        cr_expect_str_eq(received.node, "node2");
        cr_expect_str_eq(received.requester.key, "web");
        cr_expect_str_eq(received.requester.name, "web1");
        cr_expect_eq(received.requester.cid, 7);
        m.n--;
        cr_expect_eq(message_get_claim(&m, &received), -EBADMSG);
}

Test(message, the_release_of_a_start_lock_is_an_extension_field) {
        static const char field[] = "\7\0\54\0"
                                    "5b1f0c52-7a44-4d0e-9c11-000000000001"
                                    "\2\1\0\0\0\0\0\0";
        static PeerMessage m;
        LockRelease release;

        cr_expect_not(message_get_release(&m, &release));
        message_put_release(&m, &(LockRelease){ "5b1f0c52-7a44-4d0e-9c11-000000000001", 0x102 });
        cr_assert_eq(m.n, sizeof(field) - 1);
        cr_expect_eq(memcmp(m.bytes, field, m.n), 0);
        cr_assert(message_get_release(&m, &release));
        cr_expect_str_eq(release.uuid, "5b1f0c52-7a44-4d0e-9c11-000000000001");
        cr_expect_eq(release.ended_usec, 0x102);
        m.bytes[4] = '/';
        cr_expect_not(message_get_release(&m, &release), "it would become a file name");
}

Test(message, a_trace_is_an_extension_field_that_may_be_absent_or_malformed) {
        static const uint8_t field[] = { 5, 0, 17, 0, 0xab, [19] = 0xcd, 1 };
        static PeerMessage m;

        message_put_trace(&m, (Trace){ .forced = true });
        cr_expect_eq(m.n, 0, "it belongs to no request");
        cr_expect_not(trace_has_request(message_get_trace(&m)));

        message_put_trace(&m, (Trace){ { 0xab, [15] = 0xcd }, true });
        cr_assert_eq(m.n, sizeof(field));
        cr_expect_eq(memcmp(m.bytes, field, sizeof(field)), 0);
        const Trace trace = message_get_trace(&m);
        cr_expect_eq(memcmp(&trace, field + 4, sizeof(trace)), 0);

        message_put_trace(&m, trace);
        cr_expect_not(message_get_trace(&m).forced, "it is repeated");
}
