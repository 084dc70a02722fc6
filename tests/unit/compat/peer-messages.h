/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Compares peer messages with their vectors. All have the same key and header. */

#include "golden.h"

#include "peers/link/message.h"

static AuthKey *sample_key;

static inline void set_up(void) {
        scratch_set_up();
        cr_assert_eq(auth_key_new(SAMPLE_KEY, strlen(SAMPLE_KEY), &sample_key, NULL), 0);
}

static inline void tear_down(void) {
        auth_key_free(sample_key);
        scratch_tear_down();
}

static inline void begin(PeerMessage *m, MessageType kind) {
        message_begin(m,
                &(MessageHeader){ .kind = kind,
                        .from = { ID_BYTES("sending-host-001") },
                        .to = kind == MESSAGE_HELLO ? (HostId){} : (HostId){ ID_BYTES("receiving-host-2") },
                        .boot = 0x0102030405060708,
                        .incarnation = 0x1112131415161718,
                        .clock_usec = 0x2122232425262728,
                        .number = 0x3132333435363738,
                        .arrived_usec = 0x4142434445464748 });
}

/* Compares the message with the file, and opens it for reading. Once the encoder is known to be right, the decoder is right
 * if its output passes this, too. */
static inline void expect_message(const char *name, PeerMessage *m) {
        MessageHeader head;

        cr_assert_eq(message_sign(m, sample_key), 0, "%s", name);
        golden_expect(name, m->bytes, m->n);
        cr_assert_eq(message_open(m, sample_key, &head), 0, "%s", name);
}

/* objects: n structs of `size` bytes each. */
static inline void round_trip(const char *name, MessageType kind, const Layout *layout, const void *objects,
        size_t size, size_t n) {
        PeerMessage m, again;

        begin(&m, kind);
        for (size_t i = 0; i < n; i++)
                message_put(&m, layout, (const char *) objects + i * size);
        expect_message(name, &m);

        begin(&again, kind);
        for (size_t i = 0; i < n; i++) {
                _cleanup_free_ void *decoded = calloc(1, size);

                cr_assert(message_get(&m, layout, decoded), "%s", name);
                message_put(&again, layout, decoded);
        }
        cr_expect(message_is_read(&m), "%s", name);
        expect_message(name, &again);
}

/* records: those that result->n_records counts. Returns the decoded result. */
static inline WorkerEvent result_round_trip(
        const char *name, const WorkerEvent *result, WorkerRecord *records, uint32_t n_sent) {
        const PeerList list = { records, result->n_records, n_sent };
        WorkerEvent decoded;
        PeerMessage m;

        begin(&m, MESSAGE_RESULT);
        message_put_result(&m, result, records);
        expect_message(name, &m);
        cr_assert(message_get_result(&m, (WorkerJobKind) result->job, &list, &decoded), "%s", name);
        begin(&m, MESSAGE_RESULT);
        message_put_result(&m, &decoded, records);
        expect_message(name, &m);
        return decoded;
}

static inline void view_round_trip(const char *name, MessageType kind, const PowerView *view) {
        PowerView decoded = {};
        PeerMessage m;

        begin(&m, kind);
        message_put_view(&m, view);
        expect_message(name, &m);
        cr_assert(message_get_view(&m, &decoded) && message_is_read(&m), "%s", name);
        cr_expect_arr_eq(&decoded, view, sizeof(decoded), "%s", name);
}
