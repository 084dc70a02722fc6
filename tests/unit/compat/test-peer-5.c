/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What version 5 adds to the peer protocol is encoded and decoded exactly as by releases 0.4.0 to 0.7.0. */

#include "peer-messages.h"

static const Trace sample_trace = { ID_BYTES("request-id-00001"), 1 };

TestSuite(peer_5, .init = set_up, .fini = tear_down);

static void open_vector(const char *name, MessageType kind, PeerMessage *ret) {
        MessageHeader head;

        *ret = (PeerMessage){};
        ret->n = golden_read(name, ret->bytes, sizeof(ret->bytes));
        cr_assert_eq(message_open(ret, sample_key, &head), 0, "%s", name);
        cr_assert_eq(head.kind, kind, "%s", name);
}

static void expect_trace(PeerMessage *m) {
        const Trace trace = message_get_trace(m);

        cr_expect_arr_eq(&trace, &sample_trace, sizeof(trace));
}

Test(peer_5, a_hello_negotiates_version_5) {
        PeerMessage m;

        open_vector(V0_4_0 "peer/hello", MESSAGE_HELLO, &m);
        cr_expect_eq(negotiation_accept(&m), 5);
}

Test(peer_5, a_check_has_its_timeout) {
        PeerCheck check = { 5000000 }, decoded = {};
        PeerMessage m;

        round_trip(V0_4_0 "peer/check", MESSAGE_CHECK, &check_layout, &check, sizeof(check), 1);
        open_vector(V0_4_0 "peer/check", MESSAGE_CHECK, &m);
        cr_assert(message_get(&m, &check_layout, &decoded));
        cr_expect_eq(decoded.timeout_usec, 5000000);
}

Test(peer_5, a_verdict_has_its_text_or_none) {
        HostVerdict verdict = {}, decoded = {};
        PeerMessage m;

        round_trip(V0_4_0 "peer/verdict-failed", MESSAGE_VERDICT, &verdict_layout, &verdict, sizeof(verdict),
                1);
        verdict.text[golden_read(V0_4_0 "site/verdict", verdict.text, sizeof(verdict.text)) - 1] =
                '\0'; /* the newline */
        round_trip(V0_4_0 "peer/verdict", MESSAGE_VERDICT, &verdict_layout, &verdict, sizeof(verdict), 1);

        open_vector(V0_4_0 "peer/verdict", MESSAGE_VERDICT, &m);
        cr_assert(message_get(&m, &verdict_layout, &decoded));
        cr_expect_str_eq(decoded.text, verdict.text);
        open_vector(V0_4_0 "peer/verdict-failed", MESSAGE_VERDICT, &m);
        cr_assert(message_get(&m, &verdict_layout, &decoded));
        cr_expect_str_eq(decoded.text, "");
}

Test(peer_5, an_absence_query_says_what_the_requester_asked_for) {
        static const struct {
                const char *file;
                Action action;
        } rows[] = { { V0_4_0 "peer/query-off", ACTION_OFF },
                { V0_4_0 "peer/query-reboot", ACTION_REBOOT } };
        const PeerQuery query = {
                .kind = WORKER_JOB_ABSENCE, .left_usec = 5000000, .target = SAMPLE_UUID(1)
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                PeerQuery decoded = {};
                PeerMessage m;

                begin(&m, MESSAGE_QUERY);
                message_put(&m, &query_layout, &query);
                message_put_fence(&m, rows[i].action);
                message_put_trace(&m, sample_trace);
                expect_message(rows[i].file, &m);

                open_vector(rows[i].file, MESSAGE_QUERY, &m);
                cr_assert(message_get(&m, &query_layout, &decoded));
                cr_expect(decoded.kind == WORKER_JOB_ABSENCE && streq(decoded.target, SAMPLE_UUID(1)));
                cr_expect_eq(message_get_fence(&m), rows[i].action);
                expect_trace(&m);
        }
}

Test(peer_5, a_reboot_is_forwarded_as_an_off) {
        ForwardedRequest request = { .lease = { .incarnation = 7, .written_usec = 8, .left_usec = 9 },
                .granted = 1,
                .request = sample_request },
                         decoded = {};
        PeerMessage m;

        request.request.action = ACTION_OFF;
        begin(&m, MESSAGE_REQUEST);
        message_put(&m, &forwarded_request_layout, &request);
        message_put_fence(&m, ACTION_REBOOT);
        message_put_trace(&m, sample_trace);
        expect_message(V0_4_0 "peer/request", &m);

        open_vector(V0_4_0 "peer/request", MESSAGE_REQUEST, &m);
        cr_assert(message_get(&m, &forwarded_request_layout, &decoded));
        cr_expect(decoded.request.action == ACTION_OFF && decoded.granted);
        cr_expect_eq(message_get_fence(&m), ACTION_REBOOT);
        expect_trace(&m);
}

Test(peer_5, a_cancel_without_a_call_releases_a_start_lock) {
        LockRelease decoded = {};
        PeerMessage m;

        message_begin(&m, &(MessageHeader){ .kind = MESSAGE_CANCEL,
                                  .from = { ID_BYTES("sending-host-001") },
                                  .to = { ID_BYTES("receiving-host-2") } });
        message_put_release(&m, &(LockRelease){ SAMPLE_UUID(1), 0x5152535455565758 });
        expect_message(V0_4_0 "peer/release", &m);

        open_vector(V0_4_0 "peer/release", MESSAGE_CANCEL, &m);
        cr_assert(message_get_release(&m, &decoded));
        cr_expect_str_eq(decoded.uuid, SAMPLE_UUID(1));
        cr_expect_eq(decoded.ended_usec, 0x5152535455565758);
}

Test(peer_5, a_view_has_the_new_flags) {
        static const PowerView view = { 2,
                { { 2, VIEW_ECHOES | VIEW_HAS_BROKER }, { 3, VIEW_HEARS | VIEW_HAS_BROKER } } };

        view_round_trip(V0_4_0 "peer/ping-view", MESSAGE_PING, &view);
        view_round_trip(V0_4_0 "peer/pong-view", MESSAGE_PONG, &view);
}

Test(peer_5, a_view_of_0_5_0_says_whom_its_pacemaker_fences) {
        static const PowerView view = { 2, { { 2, VIEW_PACEMAKER | VIEW_HEARS }, { 3, VIEW_HEARS } } };

        view_round_trip(V0_5_0 "peer/ping-view", MESSAGE_PING, &view);
}

Test(peer_5, a_lookup_of_0_5_0_says_when_the_domain_was_started_or_that_it_executes) {
        static const struct {
                const char *file;
                WorkerEvent result;
        } rows[] = {
                { V0_5_0 "peer/result-started", { .result = WORKER_FOUND,
                                                        .power = POWER_OFF,
                                                        .name = "web1",
                                                        .uuid = SAMPLE_UUID(1),
                                                        .started_msec = 0x01020304 } },
                { V0_5_0 "peer/result-executing", { .result = WORKER_FOUND,
                                                          .power = POWER_ON,
                                                          .name = "web1",
                                                          .uuid = SAMPLE_UUID(1),
                                                          .proof = WORKER_EXECUTING } },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                const WorkerEvent *want = &rows[i].result;
                WorkerEvent decoded = {};
                PeerMessage m;

                begin(&m, MESSAGE_RESULT);
                message_put(&m, &event_layout, want);
                message_put_started(&m, want->started_msec);
                expect_message(rows[i].file, &m);

                open_vector(rows[i].file, MESSAGE_RESULT, &m);
                cr_assert(message_get(&m, &event_layout, &decoded));
                cr_expect_eq(worker_event_is_executing(&decoded), want->power == POWER_ON);
                cr_expect_eq(message_get_started(&m), want->started_msec);
        }
}

Test(peer_5, a_lookup_of_0_6_0_has_the_node_and_the_requester) {
        const PeerQuery query = { .kind = WORKER_JOB_RESOLVE, .left_usec = 5000000, .target = "web1" };
        const NodeClaim claim = { "node1", sample_request.requester };
        const Requester *want = &claim.requester;
        PeerQuery decoded_query = {};
        NodeClaim decoded = {};
        PeerMessage m;

        begin(&m, MESSAGE_QUERY);
        message_put(&m, &query_layout, &query);
        message_put_claim(&m, &claim);
        message_put_trace(&m, sample_trace);
        expect_message(V0_6_0 "peer/query-node", &m);

        open_vector(V0_6_0 "peer/query-node", MESSAGE_QUERY, &m);
        cr_assert(message_get(&m, &query_layout, &decoded_query));
        cr_expect(decoded_query.kind == WORKER_JOB_RESOLVE && streq(decoded_query.target, "web1"));
        cr_assert_eq(message_get_claim(&m, &decoded), 1);
        cr_expect_str_eq(decoded.node, "node1");
        cr_expect(decoded.requester.family == want->family && decoded.requester.cid == want->cid);
        cr_expect_arr_eq(decoded.requester.address, want->address, sizeof(want->address));
        cr_expect_str_eq(decoded.requester.key, want->key);
        cr_expect_str_eq(decoded.requester.uuid, want->uuid);
        cr_expect_str_eq(decoded.requester.name, want->name);
        cr_expect_str_eq(decoded.requester.labels, want->labels);
        expect_trace(&m);
}

Test(peer_5, a_dispute_of_0_6_0_is_an_ambiguous_result_with_a_message) {
        static const WorkerEvent result = { .result = WORKER_AMBIGUOUS,
                .message = "the domain web1 is the node node2" };
        WorkerEvent decoded = {};
        PeerMessage m;

        round_trip(V0_6_0 "peer/result-disputed", MESSAGE_RESULT, &event_layout, &result, sizeof(result), 1);
        open_vector(V0_6_0 "peer/result-disputed", MESSAGE_RESULT, &m);
        cr_assert(message_get(&m, &event_layout, &decoded));
        cr_expect_eq(decoded.result, WORKER_AMBIGUOUS);
        cr_expect_str_eq(decoded.message, result.message);
}

Test(peer_5, a_lookup_of_0_7_0_says_that_the_domain_has_just_stopped) {
        static const WorkerEvent result = { .result = WORKER_FOUND,
                .power = POWER_OFF,
                .name = "web1",
                .uuid = SAMPLE_UUID(1),
                .proof = WORKER_JUST_STOPPED };

        round_trip(V0_7_0 "peer/result-just-stopped", MESSAGE_RESULT, &event_layout, &result, sizeof(result),
                1);
}
